package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Queue URLs, ARNs and the ids of messages and requests. */
final class Identifiers {
    static final String ACCOUNT = "000000000000";
    private static final String DEFAULT_REGION = "us-east-1";
    private static final int MAX_REGION_LENGTH = 64;
    private static final int SEQUENCE_DIGITS = 20;
    private static final long VERSION_MASK = 0xf000;
    private static final long VARIANT = 1L << 63;

    private Identifiers() {}

    /** Whether this is {@code /} or the path of a queue URL, which some SDKs end with a slash. */
    static boolean isSqsPath(List<String> path) {
        return path.isEmpty()
                || ((path.size() == 2 || (path.size() == 3 && path.get(2).isEmpty()))
                        && path.get(0).length() == ACCOUNT.length()
                        && Text.isDigits(path.get(0)));
    }

    /** Returns a URL that works for this client, because some SDKs connect to it instead of their endpoint. */
    static String queueUrl(Call call, String queue) {
        String forwarded = call.header("X-Forwarded-Proto");
        boolean secure = forwarded == null ? call.isSecure() : forwarded.regionMatches(true, 0, "https", 0, 5);
        String host = call.host();
        return (secure ? "https://" : "http://") + (host == null ? call.reachedAt() : host) + "/" + ACCOUNT + "/"
                + queue;
    }

    /** Returns the region of the request's signature, which is verified only if there is an access file. */
    static String region(Call call) {
        String header = call.header("Authorization");
        Authorization authorization = header == null ? null : Authorization.parse(header);
        return authorization != null && Text.isName(authorization.region(), MAX_REGION_LENGTH, "-_")
                ? authorization.region()
                : DEFAULT_REGION;
    }

    static String queueArn(String region, String queue) {
        return "arn:aws:sqs:" + region + ":" + ACCOUNT + ":" + queue;
    }

    /** Returns the last part of a queue URL or ARN. The rest depends on how the client reached the cluster. */
    static String queueName(String urlOrArn) {
        String text = urlOrArn.endsWith("/") ? urlOrArn.substring(0, urlOrArn.length() - 1) : urlOrArn;
        return text.substring(Math.max(text.lastIndexOf('/'), text.lastIndexOf(':')) + 1);
    }

    static String messageId(ReplicatedQueueStats queue, long id) {
        return messageId(queue.name(), queue.metadata().idSaltText(), id);
    }

    /**
     * Returns a UUID of version 8 made of 60 bits of the SHA-256 of the queue's name and salt, and the message's id.
     * Spring Cloud AWS accepts only UUIDs.
     *
     * @param salt "0" for a queue that has none. It cannot get one, because its messages must keep their IDs
     */
    static String messageId(String queue, String salt, long id) {
        String seed = salt.equals("0") ? queue : queue + " " + salt;
        long hash = ByteBuffer.wrap(Digests.sha256().digest(seed.getBytes(StandardCharsets.UTF_8)))
                .getLong();
        return uuid(hash, 8, id);
    }

    static String sequenceNumber(long id) {
        String digits = Long.toString(id);
        return "0".repeat(SEQUENCE_DIGITS - digits.length()) + digits;
    }

    /** Returns a random UUID. It need not be unpredictable, so it avoids the lock of {@link UUID#randomUUID}. */
    static String requestId() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return uuid(random.nextLong(), 4, random.nextLong() >>> 2);
    }

    private static String uuid(long high, long version, long low) {
        return new UUID((high & ~VERSION_MASK) | version << 12, VARIANT | low).toString();
    }
}
