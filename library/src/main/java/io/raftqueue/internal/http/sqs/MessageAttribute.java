package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Uri;
import java.math.BigDecimal;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.SortedMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The valid type and value of a message attribute.
 *
 * @param value in Base64 if the type is binary, both on the wire and in the stored header
 */
record MessageAttribute(String type, String value) {
    static final int MAX_COUNT = 10;
    static final String STRING = "String";

    private static final String NUMBER = "Number";
    private static final String BINARY = "Binary";
    private static final int MAX_LENGTH = 256;
    private static final Pattern DECIMAL = Pattern.compile("[+-]?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)([eE][+-]?[0-9]{1,4})?");
    private static final int MAX_PRECISION = 38;
    private static final BigDecimal MIN_MAGNITUDE = new BigDecimal("1e-128");
    private static final BigDecimal MAX_MAGNITUDE = new BigDecimal("1e126");

    /** Reads an attribute of a request. */
    static MessageAttribute parse(String name, Struct struct) {
        if (!struct.texts(Field.STRING_LIST_VALUES).isEmpty()
                || !struct.texts(Field.BINARY_LIST_VALUES).isEmpty()) {
            throw invalid(name, "list values are not supported");
        }
        String type = struct.text(Field.DATA_TYPE);
        if (type == null) {
            throw invalid(name, "it has no DataType");
        }
        boolean binary = hasBase(type, BINARY);
        String other = struct.text(binary ? Field.STRING_VALUE : Field.BINARY_VALUE);
        if (other != null && !other.isEmpty()) {
            throw invalid(name, "a binary type takes only BinaryValue, and other types take only StringValue");
        }
        return of(name, type, struct.text(binary ? Field.BINARY_VALUE : Field.STRING_VALUE));
    }

    /** Returns the attribute, or throws if SQS does not allow this type or value. */
    static MessageAttribute of(String name, String type, @Nullable String value) {
        boolean known = hasBase(type, STRING) || hasBase(type, NUMBER) || hasBase(type, BINARY);
        if (!known || type.length() > MAX_LENGTH || !Text.isXml(type)) {
            throw invalid(name, "its DataType must be String, Number or Binary, optionally with a dot and a label");
        } else if (value == null || value.isEmpty()) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception("Message (user) attribute '" + Text.excerpt(name)
                    + "' must contain a non-empty value of type '" + type + "'.");
        } else if (!Text.isXml(value)) {
            throw invalid(name, "its value has a character that XML 1.0 does not allow");
        } else if (hasBase(type, NUMBER) && !isNumber(value)) {
            throw invalid(name, "its value must be a number of up to 38 digits, from 1e-128 to 1e126 in magnitude");
        } else if (!hasBase(type, BINARY)) {
            return new MessageAttribute(type, value);
        }
        try {
            return new MessageAttribute(
                    type, Base64.getEncoder().encodeToString(Base64.getDecoder().decode(value)));
        } catch (IllegalArgumentException e) {
            throw invalid(name, "its value is not Base64");
        }
    }

    static boolean isValidName(String name) {
        return !name.isEmpty()
                && name.length() <= MAX_LENGTH
                && name.codePoints().allMatch(c -> Character.isLetterOrDigit(c) || "._-".indexOf(c) >= 0)
                && !name.startsWith(".")
                && !name.endsWith(".")
                && !name.contains("..")
                && !name.regionMatches(true, 0, "aws.", 0, "aws.".length())
                && !name.regionMatches(true, 0, "amazon.", 0, "amazon.".length());
    }

    private static boolean hasBase(String type, String base) {
        return type.startsWith(base) && (type.length() == base.length() || type.charAt(base.length()) == '.');
    }

    private static boolean isNumber(String text) {
        if (text.length() > MAX_LENGTH || !DECIMAL.matcher(text).matches()) {
            return false;
        }
        BigDecimal magnitude = new BigDecimal(text).abs().stripTrailingZeros();
        return magnitude.signum() == 0
                || (magnitude.precision() <= MAX_PRECISION
                        && magnitude.compareTo(MIN_MAGNITUDE) >= 0
                        && magnitude.compareTo(MAX_MAGNITUDE) <= 0);
    }

    static SqsException invalid(String name, String reason) {
        return SqsError.INVALID_PARAMETER_VALUE.exception(
                "message attribute " + Uri.abbreviate(name) + " is invalid: " + reason);
    }

    /** Returns the bytes that an attribute of a request adds to the size of its message, whether or not it is valid. */
    static long size(String name, Struct struct) {
        String type = struct.text(Field.DATA_TYPE);
        String text = struct.text(Field.STRING_VALUE);
        String base64 = struct.text(Field.BINARY_VALUE);
        return Text.utf8Length(name)
                + (type == null ? 0 : Text.utf8Length(type))
                + (text == null ? 0 : Text.utf8Length(text))
                + (base64 == null ? 0 : base64.chars().filter(c -> c != '=').count() * 3 / 4);
    }

    /** Returns the checksum that SDKs verify, or null if there are no attributes. */
    static @Nullable String md5(SortedMap<String, MessageAttribute> attributes) {
        if (attributes.isEmpty()) {
            return null;
        }
        MessageDigest md5 = Digests.md5();
        attributes.forEach((name, attribute) -> {
            Digests.update(md5, name);
            Digests.update(md5, attribute.type);
            if (attribute.isBinary()) {
                md5.update((byte) 2);
                Digests.update(md5, Base64.getDecoder().decode(attribute.value));
            } else {
                md5.update((byte) 1);
                Digests.update(md5, attribute.value);
            }
        });
        return Digests.hex(md5.digest());
    }

    private boolean isBinary() {
        return hasBase(type, BINARY);
    }

    Struct toStruct() {
        return new Struct()
                .with(Field.DATA_TYPE, type)
                .with(isBinary() ? Field.BINARY_VALUE : Field.STRING_VALUE, value);
    }
}
