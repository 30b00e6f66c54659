package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.model.spi.VoterFigures;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.io.IOException;
import java.time.Duration;

/** The JSON of a cluster member. */
public final class MemberJson {
    private MemberJson() {}

    /** Writes the field {@code members} and, if the node has that option, {@code voters}. */
    public static void writeAll(JsonGenerator json, NodeStatus status, VoterStatus voters) throws IOException {
        JsonText.writeObjects(json, "members", status.members(), (out, member) -> write(out, status, member));
        if (voters.target() > 0) {
            json.writeObjectFieldStart("voters");
            json.writeNumberField("target", voters.target());
            json.writeNumberField("toleratedFailures", voters.toleratedFailures());
            JsonText.writeObjects(json, "changes", voters.changes(), (out, change) -> {
                out.writeStringField("at", change.time().toString());
                out.writeStringField("description", change.description());
            });
            json.writeEndObject();
        }
    }

    /** Writes the fields of a member. */
    public static void write(JsonGenerator json, NodeStatus status, MemberStatus member) throws IOException {
        json.writeStringField("id", member.id());
        json.writeStringField("raftAddress", member.raftAddress());
        json.writeStringField("httpAddress", member.httpAddress());
        json.writeStringField("role", member.title());
        json.writeBooleanField("voter", member.voter());
        if (VoterFigures.hasOption(status)) {
            json.writeBooleanField("standby", VoterFigures.isStandby(status, member.id()));
        }
        json.writeBooleanField("self", member.self());
        json.writeBooleanField("reachable", member.reachable());
        if (member.lag() < 0) { // only the leader knows it
            json.writeNullField("lag");
        } else {
            json.writeNumberField("lag", member.lag());
        }
        Duration contact = member.lastContact();
        json.writeStringField("lastContact", contact == null ? null : contact.toMillis() + "ms");
    }
}
