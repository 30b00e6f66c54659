package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.AccessKey;
import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.auth.RequestHead;
import io.raftqueue.internal.http.auth.RequestSignature;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Verifies the AWS Signature Version 4 of one request. The secret is the token that the {@link AccessKey} carries. */
final class SignatureV4 implements RequestSignature {
    private static final Duration MAX_SKEW = Duration.ofMinutes(15);
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final String SQS = "sqs";
    private static final String STS = "sts";
    private static final Pattern SPACES = Pattern.compile("[ \t]+");
    private static final Pattern ESCAPABLE = Pattern.compile("%[0-9A-Fa-f]{2}|[^A-Za-z0-9._~&=-]");
    private static final String REMEDY = ": \"queue token NAME ROLES --sqs\" on a node creates credentials";

    private final Instant now;
    private final String method;
    private String service = SQS;
    private @Nullable Authorization authorization;
    private String timestamp = "";
    private String secret = "";
    private @Nullable SqsException failure;

    /** @param now when the request arrived */
    SignatureV4(Instant now, String method) {
        this.now = now;
        this.method = method;
    }

    /** Sets the action, which only the body may tell. It determines the service that {@link #covers} requires. */
    void action(@Nullable String name) {
        service = Action.GET_CALLER_IDENTITY.wireName.equals(name) ? STS : SQS;
    }

    @Override
    public @Nullable Client identify(RequestHead head, AccessList list) {
        try {
            Authorization parsed = parse(head);
            timestamp = checkedTimestamp(head, parsed);
            String token = list.tokenOf(parsed.accessKey());
            if (token == null) {
                throw SqsError.INVALID_CLIENT_TOKEN_ID.exception(
                        "the access key ID matches no token in the access file of this node" + REMEDY);
            }
            authorization = parsed;
            secret = token;
            return list.client(token);
        } catch (SqsException e) {
            failure = e;
            return null;
        }
    }

    private static Authorization parse(RequestHead head) {
        String header = head.header("Authorization");
        if (header == null || !header.startsWith(Authorization.ALGORITHM)) {
            throw unsigned();
        }
        Authorization parsed = Authorization.parse(header);
        if (parsed == null) {
            throw mismatch("the Authorization header must have Credential, SignedHeaders and Signature");
        } else if (!parsed.service().equals(SQS) && !parsed.service().equals(STS)) {
            throw mismatch("the credential must be scoped to the service sqs");
        } else if (!parsed.signedHeaders().contains("host")) {
            throw mismatch("the Host header must be signed");
        } else if (parsed.signedHeaders().stream().distinct().count()
                        < parsed.signedHeaders().size()
                || !parsed.signedHeaders().stream().allMatch(name -> name.equals(name.toLowerCase(Locale.ROOT)))) {
            // Repeating a long header would make the text to hash far longer than the request.
            throw mismatch("SignedHeaders must name each header once, in lower case");
        } else if (head.header(SqsApi.TARGET) != null && !parsed.signedHeaders().contains("x-amz-target")) {
            throw mismatch("the " + SqsApi.TARGET + " header must be signed, because it names the action");
        }
        return parsed;
    }

    private String checkedTimestamp(RequestHead head, Authorization parsed) {
        String amzDate = head.header("X-Amz-Date");
        String given = String.valueOf(amzDate != null ? amzDate : head.header("Date"));
        Instant signedAt;
        try {
            boolean httpDate = amzDate == null && given.contains(" ");
            signedAt = (httpDate ? DateTimeFormatter.RFC_1123_DATE_TIME : TIMESTAMP).parse(given, Instant::from);
        } catch (DateTimeParseException e) {
            throw mismatch("the request needs an X-Amz-Date or Date header such as 20260131T120000Z");
        }
        String text = TIMESTAMP.format(signedAt);
        if (!text.startsWith(parsed.date() + "T")) {
            throw mismatch("the date of the credential is not that of the request");
        }
        if (Duration.between(signedAt, now).abs().compareTo(MAX_SKEW) > 0) {
            throw SqsError.REQUEST_EXPIRED.exception("the request was signed at " + signedAt + ", more than "
                    + MAX_SKEW.toMinutes() + " minutes from this node's time, " + now + ": check both clocks");
        }
        return text;
    }

    @Override
    public boolean covers(RequestHead head, byte[] body) {
        Authorization signed = authorization;
        if (signed == null) {
            return false;
        } else if (!signed.service().equals(service)) {
            failure = mismatch("the credential must be scoped to the service " + service);
            return false;
        }
        // Some clients sign the query as they send it, and others in its normal form. Both mean the same.
        String normal = normalized(head.rawQuery());
        if (matches(signed, head, normal, body)
                || (!normal.equals(head.rawQuery()) && matches(signed, head, head.rawQuery(), body))) {
            return true;
        }
        failure = mismatch("the signature does not match the request: check the secret access key, and that no proxy "
                + "changes the Host header, the path or the body");
        return false;
    }

    /** Escapes exactly the characters that are not unreserved, in upper case, and keeps the separators. */
    private static String normalized(String query) {
        return ESCAPABLE.matcher(query).replaceAll(match -> {
            String text = match.group();
            char c = text.length() == 3
                    ? (char) HexFormat.fromHexDigits(text, 1, 3)
                    : text.equals("+") ? ' ' : text.charAt(0);
            return Text.isName(String.valueOf(c), 1, "._~-")
                    ? String.valueOf(c)
                    : "%" + HexFormat.of().withUpperCase().toHexDigits((byte) c);
        });
    }

    private boolean matches(Authorization signed, RequestHead head, String query, byte[] body) {
        byte[] key = utf8("AWS4" + secret);
        for (String part : List.of(signed.date(), signed.region(), signed.service(), Authorization.TERMINATOR)) {
            key = AccessKey.hmac(key, part);
        }
        String toSign = String.join(
                "\n",
                Authorization.ALGORITHM,
                timestamp,
                signed.scope(),
                Digests.sha256Hex(utf8(canonicalRequest(head, query, signed.signedHeaders(), body))));
        String expected = HexFormat.of().formatHex(AccessKey.hmac(key, toSign));
        return MessageDigest.isEqual(utf8(expected), utf8(signed.signature()));
    }

    /** The body is always hashed here: a hash that the client declares in a header proves nothing. */
    private String canonicalRequest(RequestHead head, String query, List<String> signedHeaders, byte[] body) {
        var text = new StringBuilder(method + "\n");
        text.append(head.rawPath().replace("%", "%25")).append('\n');
        text.append(canonicalQuery(query)).append('\n');
        for (String name : signedHeaders) {
            text.append(name).append(':');
            String separator = "";
            for (String value : head.headers(name)) {
                text.append(separator).append(SPACES.matcher(value.strip()).replaceAll(" "));
                separator = ",";
            }
            text.append('\n');
        }
        text.append('\n').append(String.join(";", signedHeaders)).append('\n');
        return text.append(Digests.sha256Hex(body)).toString();
    }

    private static String canonicalQuery(String query) {
        return query.isEmpty()
                ? ""
                : Stream.of(query.split("&", -1))
                        .map(pair -> pair.contains("=") ? pair : pair + "=")
                        .sorted(Comparator.comparing(pair -> pair.replace('=', '\0')))
                        .collect(Collectors.joining("&"));
    }

    @Override
    public Problem.Rejection rejection() {
        return Problem.NOT_ALLOWED.reject(failure == null ? "the token was revoked" : failure.detail());
    }

    /** Returns the error for a request that was not allowed: what is wrong with its signature, if anything is. */
    SqsError error() {
        return failure == null ? SqsError.ACCESS_DENIED : failure.error;
    }

    static SqsException unsigned() {
        return SqsError.MISSING_AUTHENTICATION_TOKEN.exception(
                "the request has no Authorization header with Signature Version 4" + REMEDY);
    }

    private static SqsException mismatch(String message) {
        return SqsError.SIGNATURE_DOES_NOT_MATCH.exception(message);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
