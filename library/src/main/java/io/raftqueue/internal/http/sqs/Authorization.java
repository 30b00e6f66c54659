package io.raftqueue.internal.http.sqs;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Authorization} header of Signature Version 4:
 *
 * <pre>AWS4-HMAC-SHA256 Credential=KEY/DATE/REGION/SERVICE/aws4_request, SignedHeaders=a;b, Signature=HEX</pre>
 */
record Authorization(
        String accessKey, String date, String region, String service, List<String> signedHeaders, String signature) {
    static final String ALGORITHM = "AWS4-HMAC-SHA256";
    static final String TERMINATOR = "aws4_request";

    /** Returns null if the header is malformed. */
    static @Nullable Authorization parse(String header) {
        if (!header.startsWith(ALGORITHM + " ")) {
            return null;
        }
        String[] parts = header.substring(ALGORITHM.length()).split(",", 4);
        String credential = parameter(parts, "Credential=");
        String signedHeaders = parameter(parts, "SignedHeaders=");
        String signature = parameter(parts, "Signature=");
        if (parts.length != 3 || credential == null || signedHeaders == null || signature == null) {
            return null;
        }
        String[] scope = credential.split("/", 6);
        return scope.length == 5 && scope[4].equals(TERMINATOR)
                ? new Authorization(
                        scope[0], scope[1], scope[2], scope[3], List.of(signedHeaders.split(";", -1)), signature)
                : null;
    }

    private static @Nullable String parameter(String[] parts, String prefix) {
        for (String part : parts) {
            String stripped = part.strip();
            if (stripped.startsWith(prefix)) {
                return stripped.substring(prefix.length());
            }
        }
        return null;
    }

    String scope() {
        return date + "/" + region + "/" + service + "/" + TERMINATOR;
    }

    /** Omits the access key, which must not be logged. */
    @Override
    public String toString() {
        return ALGORITHM + " " + scope();
    }
}
