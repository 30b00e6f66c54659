package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.log.BodyCopies;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.InitialConfiguration;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.model.command.GoldenBytes;
import io.raftqueue.internal.model.command.Mutations;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The wire format between members is pinned, and safe to decode from untrusted input. */
@Tag("deterministic")
public class PeerCodecTest {
    /** These have no encoding of their own: see {@link #aSpecificConflictSurvivesAnyWording}. */
    private static final EnumSet<AdminResponse.Status> PHRASED =
            EnumSet.of(AdminResponse.Status.CHANGE_IN_PROGRESS, AdminResponse.Status.JOIN_CANCELLED);

    private static final UUID CLUSTER = new UUID(0x1111, 0x2222);
    private static final UUID SENDER = new UUID(0x3333, 0x4444);
    private static final UUID TARGET = new UUID(0x5555, 0x6666);
    private static final Envelope REPORT = from(new PeerMessage.MemberReport(9, 1234, 56, 78));

    private static final Envelope STATE = from(new PeerMessage.MemberState(false, true, 22_000));

    private static final Envelope VOTERS = from(new PeerMessage.VoterReport(3, true));
    private static final Envelope LEADER =
            from(new PeerMessage.LeaderReport(7, 12, List.of("b", "c"), true, false, 99, "a was demoted"));
    private static final Envelope SPACE_REQUEST = from(new PeerMessage.SpaceRequest());
    private static final Envelope SPACE = from(new PeerMessage.SpaceReport(12, 7, 5_000, true));
    private static final Envelope DAMAGED = from(new PeerMessage.Damaged());

    static Envelope from(PeerMessage message) {
        return new Envelope(CLUSTER, SENDER, "node01", "app1:3001", TARGET, message);
    }

    private static byte[] configuration(String address) {
        return InternalEntryCodec.encode(
                new Configuration(CLUSTER, List.of(new Member("node01", SENDER, address, "", true))));
    }

    private static Envelope consensus(UUID cluster, UUID from, UUID to, RaftMessage message) {
        return from(new Consensus(new io.raftqueue.internal.engine.consensus.Envelope(cluster, from, to, message)));
    }

    private static void assertRejected(Envelope envelope) {
        byte[] bytes = PeerCodec.encode(envelope);
        assertThatThrownBy(() -> PeerCodec.decode(bytes)).isInstanceOf(IllegalArgumentException.class);
    }

    /** One of each kind. */
    private static Map<String, Envelope> all() {
        Map<String, Envelope> all = new TreeMap<>();
        all.put("consensus", consensus(CLUSTER, SENDER, TARGET, new RaftMessage.Heartbeat(7, 3, 12, 1000)));
        all.put("forward", from(new Forward(65_536, 9, new byte[] {1, 2, 3})));
        all.put("forward-refused", from(new ForwardRejected(65_536, 8)));
        all.put("hello", new Envelope(null, SENDER, "node01", "app1:3001", null, new Hello("app2:3001")));
        all.put(
                "hello-answer",
                from(new HelloResponse(
                        "node02", "app2:3001", "app2:3000", CLUSTER, true, "node03", "app3:3001", "app2:3001")));
        all.put(
                "hello-answer-of-a-stranger",
                from(new HelloResponse("node02", "[::1]:3001", "", null, false, "", "", "app2:3001")));
        all.put(
                "body-request",
                from(new PeerMessage.BodyRequest(3, BodyCopies.encodeRequest(List.of(new MessageRange(4, 5, 6))))));
        byte[] record =
                HexFormat.of().parseHex("0000000000000004" + "0000000000000005" + "00000001" + "00000001" + "09");
        all.put(
                "body-response",
                from(new PeerMessage.BodyResponse(3, new BodyCopies(6, List.of(record), List.of(record)).encode())));
        all.put("presence", from(new Presence(true)));
        all.put("calendar", from(new PeerMessage.WallClockTime(86_400_000)));
        all.put("restored", from(new PeerMessage.Restored()));
        all.put("found", from(new InitialConfiguration(configuration("app1:3001"))));
        all.put("admin-join", from(new Admin(5, Admin.Kind.JOIN, "nöde", "app4:3001", false, 10_000)));
        all.put("admin-remove", from(new Admin(6, Admin.Kind.REMOVE, "node03", "", true, 10_000)));
        for (AdminResponse.Status outcome : EnumSet.complementOf(PHRASED)) {
            all.put("admin-answer-" + outcome, from(new AdminResponse(5, outcome, "why")));
        }
        all.put("snapshot-chunk", from(new SnapshotChunk(7, 100, 3, 4096, true, new byte[] {9, 8})));
        all.put("snapshot-progress", from(new SnapshotProgress(3, 4098, false)));
        return all;
    }

    @Test
    public void encodingsMatchGoldenBytes() {
        GoldenBytes golden = new GoldenBytes("/golden/peer-messages.txt");
        StringBuilder file = new StringBuilder();
        all().forEach((name, envelope) -> file.append(name)
                .append(":\n    ")
                .append(HexFormat.of().formatHex(PeerCodec.encode(envelope)))
                .append('\n'));
        assertThat(golden.names()).as("the file should be\n" + file).containsExactlyElementsOf(all().keySet());
        all().forEach((name, envelope) -> {
            assertThat(PeerCodec.encode(envelope)).as(name).isEqualTo(golden.bytes(name));
            assertThat(PeerCodec.encode(PeerCodec.decode(golden.bytes(name))))
                    .as(name)
                    .isEqualTo(golden.bytes(name));
        });
    }

    @Test
    void reportIsEncodedAsAResponseThatEveryReleaseIgnores() {
        byte[] bytes = untagged("level=9 applied=1234 heap=56 disk=78");
        assertThat(PeerCodec.encode(REPORT)).isEqualTo(bytes);
        assertThat(PeerCodec.decode(bytes)).isEqualTo(REPORT);

        Envelope unknown = from(new AdminResponse(
                -1, AdminResponse.Status.TRY_AGAIN, "level=9 applied=" + "9".repeat(19) + " heap=56 disk=78"));
        assertThat(PeerCodec.decode(PeerCodec.encode(unknown))).isEqualTo(unknown);
    }

    @Test
    void stateIsEncodedLikeAReportAndMayGainFields() {
        String text = "leaving=false leases=true drain=22000";
        assertThat(PeerCodec.encode(STATE)).isEqualTo(untagged(text));

        for (String sent : List.of(text, text + " voters=3")) {
            byte[] bytes = untagged(sent);
            assertThat(PeerCodec.decode(bytes)).isEqualTo(STATE);
        }
    }

    @Test
    void reportsOfTheVotersOptionAreEncodedLikeAReportAndMayGainFields() {
        String standing = "term=7 index=12 standbys=b,c ready=true released=false at=99 ";
        assertThat(PeerCodec.encode(VOTERS)).isEqualTo(untagged("voters=3 closing=true"));
        assertThat(PeerCodec.decode(untagged("voters=0 closing=false")))
                .isEqualTo(from(new PeerMessage.VoterReport(0, false)));
        assertThat(PeerCodec.encode(LEADER)).isEqualTo(untagged(standing + "change=a was demoted"));

        for (String added : List.of("", "zone=b ")) {
            assertThat(PeerCodec.decode(untagged(("voters=3 closing=true " + added).trim())))
                    .isEqualTo(VOTERS);
            assertThat(PeerCodec.decode(untagged(standing + added + "change=a was demoted")))
                    .isEqualTo(LEADER);
        }
    }

    private static byte[] untagged(String text) {
        return PeerCodec.encode(from(new AdminResponse(-1, AdminResponse.Status.TRY_AGAIN, text)));
    }

    @Test
    void messagesAboutSpaceAreEncodedLikeAReport() {
        String report = "snapshot=12 term=7 bytes=5000 delete=true";
        assertThat(PeerCodec.encode(SPACE_REQUEST)).isEqualTo(untagged("out of space"));
        assertThat(PeerCodec.decode(untagged("out of space"))).isEqualTo(SPACE_REQUEST);
        assertThat(PeerCodec.encode(SPACE)).isEqualTo(untagged(report));
        assertThat(PeerCodec.decode(untagged(report + " zone=b"))).isEqualTo(SPACE);
    }

    @Test
    void damageIsEncodedLikeAReport() {
        byte[] bytes = untagged("damaged");
        assertThat(PeerCodec.encode(DAMAGED)).isEqualTo(bytes);
        assertThat(PeerCodec.decode(bytes)).isEqualTo(DAMAGED);
    }

    @Test
    void everyMessageIsPinned() {
        assertThat(Stream.concat(
                                all().values().stream(),
                                Stream.of(REPORT, STATE, VOTERS, LEADER, SPACE_REQUEST, SPACE, DAMAGED))
                        .<Class<?>>map(envelope -> envelope.message().getClass()))
                .containsAll(Stream.of(PeerMessage.class, PeerMessage.Untagged.class)
                        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                        .filter(Class::isRecord)
                        .toList());
    }

    @Test
    void arbitraryInputIsDecodedOrRejected() {
        long seed = Long.getLong("fuzz.seed", 42);
        Random random = new Random(seed);
        List<byte[]> valid = all().values().stream().map(PeerCodec::encode).toList();
        int rejected = 0;
        for (int i = 0; i < 100_000; i++) {
            byte[] bytes;
            if (i % 4 == 0) {
                bytes = new byte[random.nextInt(200)];
                random.nextBytes(bytes);
                if (bytes.length > 1) {
                    bytes[0] = PeerCodec.VERSION;
                    bytes[1] = (byte) random.nextInt(13);
                }
            } else {
                bytes = Mutations.mutated(valid.get(random.nextInt(valid.size())), random);
            }
            try {
                Envelope decoded = PeerCodec.decode(bytes);
                assertThat(PeerCodec.decode(PeerCodec.encode(decoded)).sender())
                        .as("seed %s, case %s", seed, i)
                        .isEqualTo(decoded.sender());
            } catch (IllegalArgumentException expected) {
                rejected++;
            }
        }
        assertThat(rejected).isBetween(10_000, 99_000);
    }

    @Test
    public void aHostileLengthCostsNoMemory() {
        byte[] bytes = PeerCodec.encode(from(new Forward(1, 1, new byte[8])));
        Arrays.fill(bytes, bytes.length - 12, bytes.length - 8, (byte) 0x7F);
        assertThatThrownBy(() -> PeerCodec.decode(bytes))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a length of 2139062143 with 8 bytes left");
    }

    @Test
    void invalidAddressIsRejectedOnDecode() {
        for (String address : List.of("", "nowhere", "a:b", ":3001", "host:0", "host:99999")) {
            List<Envelope> bad = List.of(
                    new Envelope(CLUSTER, SENDER, "node01", address, TARGET, new Presence(false)),
                    from(new Hello(address)),
                    from(new HelloResponse("node02", address, "", null, false, "", "", "app2:3001")),
                    from(new Admin(5, Admin.Kind.JOIN, "node04", address, false, 10_000)),
                    from(new InitialConfiguration(configuration(address))));
            bad.forEach(PeerCodecTest::assertRejected);
        }
        byte[] noMembers = PeerCodec.encode(from(new InitialConfiguration(InternalEntryCodec.noOp())));
        assertThatThrownBy(() -> PeerCodec.decode(noMembers)).hasMessageContaining("without members");
    }

    /** Both appear in log lines. */
    @Test
    void multilineNameIsRejectedAndMultilineTextIsFlattened() {
        for (String name : List.of("node01\nERROR all is lost", "node01\r", "\u0000", "a\u2028b", "\u001b[31m")) {
            List<Envelope> bad = List.of(
                    new Envelope(CLUSTER, SENDER, name, "app1:3001", TARGET, new Presence(false)),
                    new Envelope(CLUSTER, SENDER, "node01", name + ":1", TARGET, new Presence(false)),
                    from(new HelloResponse(name, "app2:3001", "", null, false, "", "", "app2:3001")),
                    from(new Admin(6, Admin.Kind.REMOVE, name, "", true, 10_000)),
                    from(new InitialConfiguration(configuration(name + ":1"))));
            bad.forEach(PeerCodecTest::assertRejected);
            byte[] response = PeerCodec.encode(from(new AdminResponse(5, AdminResponse.Status.CONFLICT, name)));
            assertThat(((AdminResponse) PeerCodec.decode(response).message()).text())
                    .matches("[ -~]*");
        }
    }

    /** A member would stop at such an entry, again on every start. */
    @Test
    void unreadableInternalEntryIsRejected() {
        byte[] ofAnotherCluster = InternalEntryCodec.encode(new Configuration(SENDER, List.of()));
        for (byte[] payload : List.of(new byte[0], new byte[] {9}, configuration("nowhere"), ofAnotherCluster)) {
            Entry entry = new Entry(1, 1, true, 0, payload);
            var request = new RaftMessage.AppendRequest(1, 0, 0, 0, 0, List.of(entry));
            assertRejected(consensus(CLUSTER, SENDER, TARGET, request));
        }
    }

    @Test
    void addressesThatDifferFromEnvelopeAreRejected() {
        var heartbeat = new RaftMessage.Heartbeat(7, 3, 12, 1000);
        UUID other = new UUID(7, 7);
        for (Envelope mismatched : List.of(
                consensus(CLUSTER, other, TARGET, heartbeat),
                consensus(CLUSTER, SENDER, other, heartbeat),
                consensus(other, SENDER, TARGET, heartbeat))) {
            byte[] bytes = PeerCodec.encode(mismatched);
            assertThatThrownBy(() -> PeerCodec.decode(bytes)).hasMessageContaining("not those of its envelope");
        }
    }

    /** A response that quotes them must still be encodable. */
    @Test
    void oversizedNameIsRejectedAndOversizedTextIsTruncated() {
        String oversized = "x".repeat(65_000);
        List<Envelope> bad = List.of(
                new Envelope(CLUSTER, SENDER, oversized, "app1:3001", TARGET, new Presence(false)),
                new Envelope(CLUSTER, SENDER, "node01", oversized + ":1", TARGET, new Presence(false)),
                from(new HelloResponse(oversized, "app2:3001", "", null, false, "", "", "app2:3001")),
                from(new Admin(6, Admin.Kind.REMOVE, oversized, "", true, 10_000)));
        bad.forEach(PeerCodecTest::assertRejected);
        byte[] response =
                PeerCodec.encode(from(new AdminResponse(5, AdminResponse.Status.CONFLICT, oversized + oversized)));
        assertThat(((AdminResponse) PeerCodec.decode(response).message()).text())
                .startsWith("xxx");
    }

    /** Released nodes know only the conflict, and look for these words in it. */
    @ParameterizedTest
    @CsvSource({
        "CHANGE_IN_PROGRESS, change is still running",
        "JOIN_CANCELLED, its removal was asked for after this join"
    })
    void aSpecificConflictSurvivesAnyWording(AdminResponse.Status status, String phrase) {
        byte[] bytes = PeerCodec.encode(from(new AdminResponse(5, status, "reworded")));

        assertThat(bytes)
                .isEqualTo(PeerCodec.encode(
                        from(new AdminResponse(5, AdminResponse.Status.CONFLICT, phrase + ": reworded"))));
        assertThat(((AdminResponse) PeerCodec.decode(bytes).message()).outcome())
                .isEqualTo(status);
    }
}
