package io.raftqueue.server.secrets;

import static io.raftqueue.internal.base.tls.Der.value;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;

/**
 * Encodes the DER (X.690) elements that a certificate needs. Each method returns a complete element (tag, length and
 * content), so that the Java code mirrors the RFC's structure.
 */
final class DerWriter {
    private static final DateTimeFormatter UTC_TIME = DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'");
    private static final DateTimeFormatter GENERALIZED_TIME = DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'");

    private DerWriter() {}

    static byte[] sequence(byte[]... elements) {
        return value(0x30, elements);
    }

    static byte[] set(byte[]... elements) {
        return value(0x31, elements);
    }

    static byte[] bool(boolean value) {
        return value(0x01, new byte[] {(byte) (value ? 0xFF : 0)});
    }

    static byte[] integer(BigInteger value) {
        return value(0x02, value.toByteArray());
    }

    /** Encodes a bit string of whole bytes. */
    static byte[] bits(byte[] value) {
        return value(0x03, new byte[] {0}, value);
    }

    /** Encodes named bits, such as key usage, numbered from 0. Trailing zero bits are marked as unused. */
    static byte[] namedBits(int... set) {
        int bits = 0;
        for (int bit : set) {
            bits |= 0x80 >> bit;
        }
        return value(0x03, new byte[] {(byte) Integer.numberOfTrailingZeros(bits), (byte) bits});
    }

    static byte[] octets(byte[] value) {
        return value(0x04, value);
    }

    /** @param dotted such as {@code 2.5.29.19} */
    static byte[] oid(String dotted) {
        String[] arcs = dotted.split("\\.", -1);
        var content = new ByteArrayOutputStream();
        content.write(40 * Integer.parseInt(arcs[0]) + Integer.parseInt(arcs[1]));
        for (int i = 2; i < arcs.length; i++) {
            int arc = Integer.parseInt(arcs[i]);
            // Seven bits per byte, most significant first; all but the last byte have their top bit set.
            for (int shift = 28; shift > 0; shift -= 7) {
                if (arc >>> shift != 0) {
                    content.write(0x80 | (arc >>> shift & 0x7F));
                }
            }
            content.write(arc & 0x7F);
        }
        return value(0x06, content.toByteArray());
    }

    static byte[] text(String value) {
        return value(0x0C, value.getBytes(StandardCharsets.UTF_8));
    }

    /** Encodes a time to the second. Years from 2050 on use GeneralizedTime (RFC 5280, 4.1.2.5). */
    static byte[] time(Instant value) {
        ZonedDateTime utc = value.atZone(ZoneOffset.UTC);
        return utc.getYear() < 2050
                ? value(0x17, ascii(UTC_TIME.format(utc)))
                : value(0x18, ascii(GENERALIZED_TIME.format(utc)));
    }

    /** Encodes an explicitly tagged field around complete elements. */
    static byte[] explicitField(int number, byte[]... elements) {
        return value(0xA0 | number, elements);
    }

    /** Encodes an implicitly tagged field, whose number replaces the tag of its content. */
    static byte[] implicitField(int number, byte[] content) {
        return value(0x80 | number, content);
    }

    static byte[] ascii(String value) {
        return value.getBytes(StandardCharsets.US_ASCII);
    }
}
