package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Writes responses of the Query protocol. Lists and maps are flattened: no element encloses them. */
enum XmlWriter implements WireFormat {
    INSTANCE;

    private static final String DECLARATION = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>";
    private static final String NAMESPACE = " xmlns=\"http://queue.amazonaws.com/doc/2012-11-05/\"";
    private static final String STS_NAMESPACE = " xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"";

    /** Returns the response of SQS to a GET of a queue URL that names no action. */
    static Response unknownOperation() {
        var out = new ResponseBuffer(bytes -> {});
        out.write("<UnknownOperationException/>");
        return Response.of(404, INSTANCE.contentType(), out, Map.of());
    }

    @Override
    public String contentType() {
        return "text/xml";
    }

    @Override
    public String noSuchQueue() {
        return "The specified queue does not exist for this wsdl version.";
    }

    @Override
    public void writeResult(Action action, Struct result, String requestId, ResponseBuffer out) {
        String namespace = action == Action.GET_CALLER_IDENTITY ? STS_NAMESPACE : NAMESPACE;
        out.write(DECLARATION + "<" + action.wireName + "Response" + namespace + ">");
        if (action.hasResult() && result.values().isEmpty()) {
            out.write("<" + action.wireName + "Result/>");
        } else if (action.hasResult()) {
            element(action.wireName + "Result", result, action, out);
        }
        out.write("<ResponseMetadata><RequestId>" + requestId + "</RequestId></ResponseMetadata></" + action.wireName
                + "Response>");
    }

    @Override
    public void writeError(SqsError error, String message, String requestId, ResponseBuffer out) {
        out.write(DECLARATION + "<ErrorResponse" + NAMESPACE + "><Error><Type>" + error.fault() + "</Type><Code>"
                + error.code + "</Code><Message>");
        text(message, out);
        out.write("</Message><Detail/></Error><RequestId>" + requestId + "</RequestId></ErrorResponse>");
    }

    private static void element(String name, Object value, Action action, ResponseBuffer out) {
        out.write("<" + name + ">");
        if (value instanceof Struct struct) {
            struct.values().forEach((field, member) -> field(field, member, action, out));
        } else if (value instanceof byte[] utf8) {
            escape(utf8, out);
        } else {
            text(value.toString(), out);
        }
        out.write("</" + name + ">");
    }

    private static void field(Field field, Object value, Action action, ResponseBuffer out) {
        String name = field.queryName(action);
        if (value instanceof List<?> list) {
            list.forEach(item -> element(name, item, action, out));
        } else if (value instanceof Map<?, ?> map) {
            map.forEach((key, item) -> {
                out.write("<" + name + ">");
                element(field.keyName(), key, action, out);
                element("Value", item, action, out);
                out.write("</" + name + ">");
            });
        } else {
            element(name, value, action, out);
        }
    }

    /** Writes any text. Errors may quote characters that XML cannot represent; these become U+FFFD. */
    private static void text(String text, ResponseBuffer out) {
        String valid = text;
        if (!Text.isXml(text)) {
            var replaced = new StringBuilder();
            text.codePoints().forEach(c -> replaced.appendCodePoint(Text.isXml(c) ? c : 0xfffd));
            valid = replaced.toString();
        }
        escape(valid.getBytes(StandardCharsets.UTF_8), out);
    }

    private static void escape(byte[] utf8, ResponseBuffer out) {
        for (byte b : utf8) {
            switch (b) {
                case '<' -> out.write("&lt;");
                case '>' -> out.write("&gt;");
                case '&' -> out.write("&amp;");
                case '\r' -> out.write("&#xD;"); // parsers turn a literal one into a line feed
                default -> out.write(b);
            }
        }
    }
}
