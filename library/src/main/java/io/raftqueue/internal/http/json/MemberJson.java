package io.raftqueue.internal.http.json;

import io.raftqueue.MemberStatus;
import java.time.Duration;

/** The JSON of a cluster member. */
public final class MemberJson {
    private MemberJson() {}

    public static String of(MemberStatus member) {
        var json = new StringBuilder("{\"id\":").append(Json.quote(member.id()));
        Json.quote(json.append(",\"raftAddress\":"), member.raftAddress());
        Json.quote(json.append(",\"httpAddress\":"), member.httpAddress());
        Json.quote(json.append(",\"role\":"), member.title());
        json.append(",\"voter\":").append(member.voter());
        json.append(",\"self\":").append(member.self());
        json.append(",\"reachable\":").append(member.reachable());
        // Only the leader knows the lag; elsewhere it is null.
        json.append(",\"lag\":").append(member.lag() < 0 ? "null" : Long.toString(member.lag()));
        Duration contact = member.lastContact();
        json.append(",\"lastContact\":").append(contact == null ? "null" : "\"" + contact.toMillis() + "ms\"");
        return json.append('}').toString();
    }
}
