package io.raftqueue.internal.model.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.protocol.ClientRequest.Envelope;
import io.raftqueue.internal.model.protocol.ClientRequest.PollId;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The golden bytes of the client protocol. Released clients and servers depend on them. */
@Tag("deterministic")
class ClientProtocolTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final String CLUSTER_HEX = "01 0000000000000001 0000000000000002";
    private static final CommandBatch BATCH =
            new CommandBatch(1, new UUID(0, 7), 0, 3, List.of(new Command.Purge("q")));
    private static final String BATCH_HEX = "01 0000000000000000 0000000000000007 00 03 00 01 04 0171";

    static Stream<Arguments> requests() {
        var poll = new PollId(7, 3);
        var demands = List.of(
                new Demand(1, new Watch("r", false), null, 8), Demand.toLease(2, new Lease("q", 8, 9, 0, 10), 0));
        var pipelined = new Lease("q", 8, 9, 0, 10, "w", true, 0, true, new Pipelining(4, false));
        var lookups = List.of(new OutcomeLookup("q", 300), OutcomeLookup.byKey("r", "k"));
        var positions = List.of(new ClientRequest.Resolve.Position(5, ClientRole.SEND, "q"));
        return Stream.of(
                Arguments.of(new Envelope(1, null, new ClientRequest.Apply(BATCH, 0, 0)), "01 01" + BATCH_HEX),
                Arguments.of(
                        new Envelope(1, null, new ClientRequest.Await(List.of(new Watch("q", true)), 5)),
                        "01 06 0171 01 05"),
                Arguments.of(
                        new Envelope(2, CLUSTER, new ClientRequest.Apply(BATCH, 9, 8)),
                        "02" + CLUSTER_HEX + "01 09 08" + BATCH_HEX),
                version2(new ClientRequest.GetStats(List.of("q")), "02 00 02 01 0171"),
                version2(
                        new ClientRequest.Await(List.of(new Watch("q", true), new Watch("r", false)), 5),
                        "02 00 06 02 0171 01 0172 00 05"),
                version2(new ClientRequest.Fence(7, 3, ClientRole.SEND, "q"), "02 00 07 07 03 0473656e64 0171"),
                version2(new ClientRequest.Resolve(7, 3, positions), "02 00 0c 07 03 01 05 0473656e64 0171"),
                version2(
                        new ClientRequest.AwaitDemand(9, poll, 6, demands, List.of(4L), 5),
                        "02 00 12 09 07 03 06 05 01 04 02 01 08 00 0172 00 02 00 01"
                                + " 05 0000000000000000 0000000000000001 00 01 00 01 0a 0171 08 09 00 0a"),
                version2(new ClientRequest.RevokePolls(9, List.of(poll), List.of("q")), "02 00 13 09 01 07 03 01 0171"),
                version2(new ClientRequest.GetRedrives("q"), "02 00 0d 0171"),
                version2(new ClientRequest.GetTenants("q", 5), "02 00 0e 0171 05"),
                version2(new ClientRequest.GetSubscribers("q"), "02 00 0f 0171"),
                version2(new ClientRequest.GetSources("q"), "02 00 11 0171"),
                version2(new ClientRequest.GetOutcomes(lookups, 5), "02 00 10 02 0171 00 ac02 0172 016b 05"),
                version2(
                        new ClientRequest.AwaitLease(7, 3, new Lease("q", 8, 9, 0, 10, "w", true, 0), 5),
                        "02 00 08 07 03 0171 08 09 00 0a 0177 01 05"),
                version2(
                        new ClientRequest.AwaitLease(7, 3, pipelined, 5),
                        "02 00 0b 05 08 0000000000000000 0000000000000007 00 03 00 01 27 0171 01 04 00 08 09 01 0a 01 00 0177"),
                version2(new ClientRequest.Select("q", new Selection.Named("n")), "02 00 09 0171 016e"),
                version2(
                        new ClientRequest.Select("q", new Selection.InDeliveryOrder(9, 17, 5)),
                        "02 00 0a 0171 09 11 05"));
    }

    private static Arguments version2(ClientRequest request, String hex) {
        return Arguments.of(new Envelope(2, null, request), hex);
    }

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void requestHasItsGoldenBytes(Envelope envelope, String hex) {
        assertThat(envelope.request().encode(envelope.version(), envelope.cluster()))
                .asHexString()
                .isEqualToIgnoringCase(hex.replace(" ", ""));
        assertThat(ClientRequest.decode(bytes(hex))).isEqualTo(envelope);
    }

    @ParameterizedTest
    @MethodSource("requests")
    void truncatedOrExtendedRequestIsRejected(Envelope envelope, String hex) {
        byte[] valid = bytes(hex);
        for (int length = 0; length <= valid.length + 1; length++) {
            byte[] changed = Arrays.copyOf(valid, length);
            if (length != valid.length) {
                assertThatThrownBy(() -> ClientRequest.decode(changed), "%s in %d bytes", envelope, length)
                        .isInstanceOf(IllegalArgumentException.class);
            }
        }
    }

    @Test
    void version1HasNoFence() {
        assertThatThrownBy(() -> ClientRequest.decode(bytes("01 07 07 03 0473656e64 0171")))
                .hasMessageContaining("does not exist in version 1");
    }

    @Test
    void responseHasItsGoldenBytes() {
        var response = new ProtocolResponse(
                6,
                4,
                new ServerInfo(CLUSTER, "n", "h:1", true),
                5,
                "s",
                Collections.singletonMap("q", null),
                List.of(),
                Map.of(0, new ClientFailure(ClientFailure.Kind.OVERLOADED, "x")),
                List.of(),
                null);
        String rest = "0173 01 00 0171 00 01 00 02 0178 00 00";

        assertThat(response.encode(1)).isEqualTo(bytes("01 06 04 03683a31" + rest));
        assertThat(response.encode(2)).isEqualTo(bytes("02 06 04 03683a31 016e 01" + CLUSTER_HEX + "05" + rest));
        assertThat(ProtocolResponse.decode(response.encode(2))).isEqualTo(response);
    }

    @Test
    void reportOnDemandsFollowsTheResponse() {
        var plain = new ProtocolResponse(
                10, 0, ServerInfo.UNKNOWN, 0, "", Map.of(), List.of(new Result.Done()), Map.of(), List.of(), null);
        var refused = Map.of(6L, new ClientFailure(ClientFailure.Kind.NOT_ALLOWED, "x"));
        ProtocolResponse response = plain.withDemands(
                new DemandReport(9, 3, DemandReport.State.UNATTENDED, List.of(4L), List.of(5L), refused), Map.of());

        assertThat(response.encode(2))
                .isEqualTo(bytes(HexFormat.of().formatHex(plain.encode(2)) + "09 03 02 01 04 01 05 01 06 05 0178"));
        assertThat(ProtocolResponse.decode(response.encode(2))).isEqualTo(response);
    }

    @Test
    void leaseLosesItsConsumerNameInVersion1() {
        var lease = new Lease("q", 8, 9, 0, 10, "w");
        var out = new WireWriter(64);
        var apply = new ClientRequest.Apply(new CommandBatch(7, new UUID(0, 7), 0, 3, List.of(lease)), 0, 0);
        Protocol.of(1).writeRequest(apply, null, out);

        assertThat(out.toByteArray())
                .isEqualTo(bytes("01 05 0000000000000000 0000000000000007 00 03 00 01 0a 0171 08 09 00 0a"));
    }

    /** The client names the role that the server checks, so a read-only token could otherwise add to the log. */
    @Test
    void theRoleBrowseCannotOpenOrResolveASession() {
        var position = new ClientRequest.Resolve.Position(0, ClientRole.BROWSE, "q");
        for (ClientRequest request : List.of(
                new ClientRequest.Fence(1, 1, ClientRole.BROWSE, "q"),
                new ClientRequest.Resolve(1, 1, List.of(position)))) {
            byte[] bytes = request.encode(ClientRequest.VERSION, null);

            assertThatThrownBy(() -> ClientRequest.decode(bytes)).hasMessageContaining("role browse");
        }
    }
}
