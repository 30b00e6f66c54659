package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.MemberStatus;
import java.io.IOException;
import java.time.Duration;

/** The JSON of a cluster member. */
public final class MemberJson {
    private MemberJson() {}

    /** Writes the fields of a member. */
    public static void write(JsonGenerator json, MemberStatus member) throws IOException {
        json.writeStringField("id", member.id());
        json.writeStringField("raftAddress", member.raftAddress());
        json.writeStringField("httpAddress", member.httpAddress());
        json.writeStringField("role", member.title());
        json.writeBooleanField("voter", member.voter());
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
