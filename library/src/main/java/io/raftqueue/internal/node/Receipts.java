package io.raftqueue.internal.node;

import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses receipts, which identify deliveries outside this process. A receipt holds the delivery's
 * identifier and a MAC that only members can compute, so it cannot be guessed. It is URL-safe text:
 *
 * <pre>version 1 byte, queue uid, id, entry 8 bytes each, the first 9 bytes of an HMAC-SHA-256 over them</pre>
 */
final class Receipts {
    private static final byte VERSION = 1;
    private static final int ID_BYTES = 1 + 3 * Long.BYTES;
    private static final int MAC_BYTES = 9;
    private static final String ALGORITHM = "HmacSHA256";

    /** The delivery that a receipt identifies. */
    record ParsedReceipt(long queueUid, Delivery delivery) {}

    private final LongSupplier secret;
    private final LongUnaryOperator clusterUid;

    /**
     * @param secret supplies the secret shared by all members, which is 0 until the first lease
     * @param clusterUid see {@link io.raftqueue.internal.model.backend.QueueBackend#clusterUid}
     */
    Receipts(LongSupplier secret, LongUnaryOperator clusterUid) {
        this.clusterUid = clusterUid;
        this.secret = secret;
    }

    String write(long queueUid, Delivery delivery) {
        ByteBuffer bytes = ByteBuffer.allocate(ID_BYTES + MAC_BYTES)
                .put(VERSION)
                .putLong(clusterUid.applyAsLong(queueUid))
                .putLong(delivery.id())
                .putLong(delivery.entry());
        bytes.put(computeMac(bytes.array()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /**
     * @throws IllegalArgumentException if the receipt was not issued by this cluster
     */
    ParsedReceipt read(String receipt) {
        ParsedReceipt parsed = parse(receipt);
        if (parsed == null) {
            String truncated = receipt.length() > 80 ? receipt.substring(0, 80) + "…" : receipt;
            throw new IllegalArgumentException(
                    "\"" + truncated + "\" is not a receipt of this cluster: pass it exactly as the lease returned it");
        }
        return parsed;
    }

    /** Returns null if the receipt was not issued by this cluster. */
    @Nullable
    ParsedReceipt parse(String receipt) {
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(receipt);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
        boolean wellFormed = bytes.length == ID_BYTES + MAC_BYTES && bytes[0] == VERSION && secret.getAsLong() != 0;
        if (!wellFormed
                || !MessageDigest.isEqual(computeMac(bytes), Arrays.copyOfRange(bytes, ID_BYTES, bytes.length))) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, 1, ID_BYTES - 1);
        return new ParsedReceipt(in.getLong(), new Delivery(in.getLong(), in.getLong()));
    }

    private byte[] computeMac(byte[] bytes) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(
                    ByteBuffer.allocate(Long.BYTES).putLong(secret.getAsLong()).array(), ALGORITHM));
            mac.update(bytes, 0, ID_BYTES);
            return Arrays.copyOf(mac.doFinal(), MAC_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "this JVM has no " + ALGORITHM + ", which every Java platform must have", e);
        }
    }
}
