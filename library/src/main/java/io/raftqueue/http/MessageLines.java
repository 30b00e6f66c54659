package io.raftqueue.http;

import io.raftqueue.NodeDirectory;
import io.raftqueue.internal.http.json.ExportLine;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes the messages of a {@link NodeDirectory} as JSON Lines, with the same fields as in the HTTP API. A JSON body
 * with white space also has {@code payloadBase64}, so that every body can be restored byte for byte.
 */
public final class MessageLines {
    private final OutputStream out;

    /**
     * @param out the destination, which this class does not close
     */
    public MessageLines(OutputStream out) {
        this.out = out;
    }

    /**
     * Writes one message as one line.
     *
     * @throws IOException if writing to the stream fails
     */
    public void write(NodeDirectory.Stored stored) throws IOException {
        ExportLine.write(stored, false, out);
    }
}
