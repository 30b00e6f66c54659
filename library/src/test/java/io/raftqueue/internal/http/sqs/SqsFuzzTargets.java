package io.raftqueue.internal.http.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.base.access.AccessKey;
import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Token;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.auth.RequestHead;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SampleStats;
import io.raftqueue.internal.model.spi.RawQueues.Received;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/** Fuzz targets for the readers of SQS requests. What a reader accepts is also validated, stored and written back. */
public final class SqsFuzzTargets {
    private static final String TOKEN = "rq_" + "A".repeat(43);
    private static final XMLInputFactory XML = XMLInputFactory.newDefaultFactory();

    private SqsFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of(
                "sqs-json",
                () -> requests(SqsFuzzTargets::readJson, """
                        {"MessageBody":"a\\r<é>","DelaySeconds":5,"MessageGroupId":"g","New":[{}],"MessageAttributes":{
                        "n":{"DataType":"Number.x","StringValue":"1.5e3"},"b":{"DataType":"Binary","BinaryValue":"AP8="}}}""", """
                        {"Entries":[{"Id":"a","MessageBody":"{}","MessageSystemAttributes":
                        {"AWSTraceHeader":{"DataType":"String","StringValue":"Root=1"}}},{"Id":"b","MessageBody":"x"}]}""", """
                        {"Attributes":{"DelaySeconds":"1","ContentBasedDeduplication":"true"},"tags":{"k":"v"}}"""),
                "sqs-query",
                () -> requests(
                        SqsFuzzTargets::readForm,
                        "Action=SendMessage&MessageBody=a%0D%3C%C3%A9+&MessageAttribute.1.Name=b"
                                + "&MessageAttribute.1.Value.DataType=Binary&MessageAttribute.1.Value.BinaryValue=AP8%3D",
                        "Action=SendMessageBatch&SendMessageBatchRequestEntry.1.Id=a"
                                + "&SendMessageBatchRequestEntry.1.MessageBody=x",
                        "Action=CreateQueue&Attribute.1.Name=DelaySeconds&Attribute.1.Value=1&Tag.Key=k&Tag.Value=v"
                                + "&AttributeName.1=All"),
                "sqs-redrive-policy",
                () -> target(
                        input -> {
                            RedrivePolicy policy = RedrivePolicy.parse(new String(input, UTF_8));
                            check(RedrivePolicy.parse(policy.toJson()).equals(policy), "the policy reads back equal");
                        },
                        "{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":\"3\"}"),
                "sqs-signature",
                SqsFuzzTargets::signature);
    }

    private static Struct readJson(byte[] json) {
        return JsonReader.read(json, Action.SEND_MESSAGE_BATCH);
    }

    private static Struct readForm(byte[] form) {
        return QueryReader.read(form, Action.named(String.valueOf(QueryReader.actionName(form))));
    }

    /** The input is the query, the body and the headers, one in each line. botocore signed the seed. */
    private static FuzzTarget signature() {
        AccessList list = AccessList.parse(("shop sha256:" + Token.hash(TOKEN) + " send").getBytes(UTF_8));
        return target(
                input -> {
                    var request = new Lines(new String(input, UTF_8).lines().toList());
                    var signature = new SignatureV4(Instant.parse("2026-01-31T12:00:00Z"), "POST");
                    if (signature.identify(request, list) == null || !signature.covers(request, request.body())) {
                        throw signature.error().exception("refused");
                    }
                    check(request.line(1).equals("{}"), "only the signed body passes");
                    check(
                            "AmazonSQS.ListQueues"
                                    .equals(String.valueOf(request.header(SqsApi.TARGET))
                                            .strip()),
                            "only the signed action passes");
                },
                String.join(
                        "\n",
                        "a=1",
                        "{}",
                        "Host:localhost",
                        "X-Amz-Date:20260131T120000Z",
                        "X-Amz-Target:AmazonSQS.ListQueues",
                        "Authorization:AWS4-HMAC-SHA256 Credential=" + AccessKey.of(TOKEN)
                                + "/20260131/r/sqs/aws4_request, "
                                + "SignedHeaders=host;x-amz-date;x-amz-target, "
                                + "Signature=1bd3fb439f52b61c305132a5053321b1df4dc5b131fdaea193dcddf612f3a47c"));
    }

    private record Lines(List<String> lines) implements RequestHead {
        String line(int index) {
            return index < lines.size() ? lines.get(index) : "";
        }

        byte[] body() {
            return line(1).getBytes(UTF_8);
        }

        @Override
        public String rawPath() {
            return "/";
        }

        @Override
        public String rawQuery() {
            return line(0);
        }

        @Override
        public List<String> headers(String name) {
            var values = new ArrayList<String>(0);
            for (int i = 2; i < lines.size(); i++) {
                if (line(i).startsWith(":", name.length()) && line(i).regionMatches(true, 0, name, 0, name.length())) {
                    values.add(line(i).substring(name.length() + 1));
                }
            }
            return values;
        }

        @Override
        public @Nullable String header(String name) {
            return headers(name).stream().findFirst().orElse(null);
        }
    }

    private static FuzzTarget requests(Function<byte[], Struct> reader, String... seeds) {
        var encoder = new MessageEncoder(SampleStats.of("q", 0), MessageEncoder.MAX_BYTES, null, RequestTrace.NONE);
        return target(
                input -> {
                    Struct request = reader.apply(input);
                    var unused = new AttributeChange(request.textMap(Field.ATTRIBUTES), true)
                            .toCreation(TagActions.labels(request.textMap(Field.TAGS)), true);
                    if (request.has(Field.MESSAGE_BODY)) {
                        roundTrip(request, encoder.encode(request));
                    }
                    if (request.has(Field.ENTRIES)) {
                        var batch = new Batch(request);
                        batch.entries().forEach(entry -> roundTrip(entry, encoder.encode(entry)));
                    }
                },
                seeds);
    }

    /** A message that was accepted comes back with the same checksums, and with the same text in both formats. */
    private static void roundTrip(Struct entry, MessageEncoder.Encoded sent) {
        MessageBody body = sent.message().message();
        Struct all = new Struct()
                .with(Field.MESSAGE_ATTRIBUTE_NAMES, List.of("All"))
                .with(Field.ATTRIBUTE_NAMES, List.of("All"));
        Struct received = new MessageDecoder(SampleStats.of("q", 0), () -> "r", all)
                .decode(new Received(1, body, 1, 1, "receipt"));
        check(
                sent.checksums().required(Field.MD5_OF_MESSAGE_BODY).equals(received.text(Field.MD5_OF_BODY)),
                "MD5 of the body");
        check(
                Objects.equals(
                        sent.checksums().text(Field.MD5_OF_MESSAGE_ATTRIBUTES),
                        received.text(Field.MD5_OF_MESSAGE_ATTRIBUTES)),
                "MD5 of the attributes");
        String text = entry.required(Field.MESSAGE_BODY);
        byte[] json = written(out -> JsonWriter.INSTANCE.writeResult(Action.RECEIVE_MESSAGE, received, "id", out));
        check(text.equals(readJson(json).text(Field.BODY)), "the body in JSON");
        byte[] xml = written(out -> XmlWriter.INSTANCE.writeResult(Action.RECEIVE_MESSAGE, received, "id", out));
        check(text.equals(elementText(xml, "Body")), "the body in XML");
    }

    /** A target that may reject input only with an error of SQS, which both formats must be able to report. */
    private static FuzzTarget target(Consumer<byte[]> reader, String... seeds) {
        return new FuzzTarget() {
            @Override
            public List<byte[]> seeds() {
                return Stream.of(seeds).map(seed -> seed.getBytes(UTF_8)).toList();
            }

            @Override
            public boolean accepts(byte[] input) {
                try {
                    reader.accept(input);
                    return true;
                } catch (SqsException e) {
                    check(e.error.isSenderFault(), "bad input is the sender's fault");
                    byte[] xml = written(out -> XmlWriter.INSTANCE.writeError(e.error, e.detail(), "id", out));
                    check(e.error.code.equals(elementText(xml, "Code")), "the error in XML");
                    check(
                            Json.isJson(written(out -> JsonWriter.INSTANCE.writeError(e.error, e.detail(), "id", out))),
                            "the error in JSON");
                    return false;
                }
            }

            @Override
            public long maxAllocatedBytes(int length) {
                return (4L << 20) + 256L * length; // includes the parsers that check the responses
            }
        };
    }

    private static byte[] written(Consumer<ResponseBuffer> writer) {
        var out = new ResponseBuffer(bytes -> {});
        writer.accept(out);
        var bytes = new ByteArrayOutputStream();
        out.chunks().forEach(bytes::writeBytes);
        return bytes.toByteArray();
    }

    /** Parses the whole document, and returns the text of all elements with this name. */
    private static String elementText(byte[] xml, String name) {
        try {
            XMLStreamReader reader = XML.createXMLStreamReader(new ByteArrayInputStream(xml));
            var text = new StringBuilder();
            while (reader.hasNext()) {
                if (reader.next() == XMLStreamReader.START_ELEMENT
                        && reader.getLocalName().equals(name)) {
                    text.append(reader.getElementText());
                }
            }
            return text.toString();
        } catch (XMLStreamException e) {
            throw new AssertionError("not XML: " + new String(xml, UTF_8), e);
        }
    }

    private static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }
}
