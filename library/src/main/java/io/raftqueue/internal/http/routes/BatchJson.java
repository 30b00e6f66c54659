package io.raftqueue.internal.http.routes;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonSplitter;
import io.raftqueue.internal.http.json.MessageJson;
import java.io.IOException;
import java.util.AbstractCollection;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.UnaryOperator;

/**
 * The messages of a batch: an array of payloads, or an object with an array of messages:
 * {@code {"messages":[{"payload":…,"key":"A-1","group":"c42","delay":"5s","ttl":"1h","headers":{"source":"shop"}}]}}.
 *
 * <p>Messages are parsed lazily, because parsing them all at once would take many times the memory of the body.
 */
final class BatchJson extends AbstractCollection<EncodedMessage> {
    private static final String NAME = "messages";

    /** The compacted JSON, followed by leftover bytes. */
    private final byte[] json;

    /** The offset of the first element. */
    private final int from;

    private final boolean payloadsOnly;
    private final int size;
    private final UnaryOperator<EncodedMessage> permitted;
    private SendOptions options = SendOptions.none();
    private boolean named;

    private BatchJson(byte[] json, int from, boolean payloadsOnly, UnaryOperator<EncodedMessage> permitted) {
        this.permitted = permitted;
        this.json = json;
        this.from = from;
        this.payloadsOnly = payloadsOnly;
        int count = 0;
        for (var parts = new JsonSplitter(json, from); parts.next(); count++) {
            MessageJson.checkCount(count);
        }
        this.size = count;
    }

    /**
     * @param body overwritten by this method
     * @param permitted returns a message with the headers that its sender may set
     */
    static BatchJson of(byte[] body, UnaryOperator<EncodedMessage> permitted) {
        try {
            if (!Json.isJson(body)) {
                throw new IOException(Json.unreadableReason(body));
            }
            Json.compactInPlace(body);
            return body[0] == '['
                    ? new BatchJson(body, 1, true, permitted)
                    : new BatchJson(body, elements(body), false, permitted);
        } catch (IOException e) {
            throw rejection(e);
        }
    }

    private static int elements(byte[] json) throws IOException {
        var members = new JsonSplitter(json, 1);
        if (json[0] == '{' && members.next()) {
            int value = JsonSplitter.endOfString(json, members.begin) + 2;
            boolean expected = MessageJson.name(json, members.begin).equals(NAME);
            if (expected && json[value] == '[' && !members.next()) {
                return value + 1;
            }
        }
        throw new IOException("it must be an object with an array \"" + NAME + "\" and nothing else");
    }

    private static Problem.Rejection rejection(IOException e) {
        return SendJson.rejection(NAME, e);
    }

    /** Returns the options of the most recently parsed message. */
    SendOptions options() {
        return options;
    }

    /** Whether the messages are bare payloads, which have no options. */
    boolean hasOnlyPayloads() {
        return payloadsOnly;
    }

    /** Whether a message that was parsed so far has a name. */
    boolean hasNames() {
        return named;
    }

    /** Returns how the body was interpreted. */
    ReadAsHeader readAs() {
        var first = new JsonSplitter(json, from);
        return !payloadsOnly
                ? ReadAsHeader.messages()
                : ReadAsHeader.payloads(first.next() ? Arrays.copyOfRange(json, first.begin, first.end) : null);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Iterator<EncodedMessage> iterator() {
        var parts = new JsonSplitter(json, from);
        return new Iterator<>() {
            private int read;

            @Override
            public boolean hasNext() {
                return read < size;
            }

            @Override
            public EncodedMessage next() {
                if (!parts.next()) {
                    throw new NoSuchElementException();
                }
                read++;
                return message(read, Arrays.copyOfRange(json, parts.begin, parts.end));
            }
        };
    }

    private EncodedMessage message(int number, byte[] element) {
        if (payloadsOnly) {
            return SendJson.message(element, Response.JSON);
        }
        try {
            SendJson.Outgoing sending = SendJson.parseOutgoing(number, element, false);
            options = sending.options();
            named |= options.name() != null;
            return permitted.apply(sending.message());
        } catch (IOException e) {
            throw rejection(e);
        }
    }
}
