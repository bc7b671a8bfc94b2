package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.feature.forwarding.FlowCodec.Message;
import io.millrace.proxy.feature.forwarding.FlowCodec.Position;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The current code reads the flow messages of each release, and writes the same bytes for a peer that runs it. */
class ReleasedFlowsTest {
    private static final String FLOWS = "flows";
    private static final String HEADS_FILE = "heads.txt";
    private static final HexFormat HEX = HexFormat.of();
    private static final long NOW_MILLIS = 100_000;
    private static final List<Position> HEADS = List.of(new Position(-1, 2, 3), new Position(4, -5, 1L << 40));
    private static final List<Service> SERVICES = Stream.concat(ForwardingLab.TCP.stream(), ForwardingLab.UDP.stream())
            .toList();

    static List<Path> releases() throws IOException {
        return List.of(Baselines.ofLatestRelease(FLOWS));
    }

    @BeforeAll
    static void recordIfAsked() throws IOException {
        if (Baselines.RECORDING) {
            Baselines.record(FLOWS + "/" + HEADS_FILE, HEX.formatHex(FlowCodec.encodeHeads(HEADS)) + "\n");
            for (Service service : SERVICES) {
                Baselines.record(FLOWS + "/" + fileOf(service), String.join("\n", encoded(service)) + "\n");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void theReportOfLogHeadsIsUnchanged(Path released) throws IOException {
        byte[] report =
                HEX.parseHex(Files.readString(released.resolve(HEADS_FILE)).strip());
        assertThat(FlowCodec.decodeHeads(ByteBuffer.wrap(report))).isEqualTo(HEADS);
        assertThat(FlowCodec.encodeHeads(HEADS)).isEqualTo(report);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void requestsAndResponsesAreUnchanged(Path released) throws IOException {
        for (Service service : SERVICES) {
            assertThat(Files.readAllLines(released.resolve(fileOf(service))))
                    .as(service.table())
                    .isEqualTo(encoded(service))
                    .map(line -> FlowCodec.decode(HEX.parseHex(line), log -> service, NOW_MILLIS))
                    .isEqualTo(messages(service));
        }
    }

    /** This also pins the table's name, by which a successor finds the rules, and whose hash identifies the log. */
    private static String fileOf(Service service) {
        return service.table() + ".txt";
    }

    private static List<String> encoded(Service service) {
        return messages(service).stream()
                .map(message -> HEX.formatHex(FlowCodec.encode(message, service, NOW_MILLIS)))
                .toList();
    }

    /** A request, an empty response, and a response with an affinity session and a flow in each state. */
    private static List<Message> messages(Service service) {
        byte[] client = new InetSocketAddress(service.ipv4() ? "203.0.113.200" : "2001:db8::c8", 0)
                .getAddress()
                .getAddress();
        InetSocketAddress endpoint =
                new InetSocketAddress(service.ipv4() ? "192.0.2.21" : "2001:db8:1::21", ForwardingLab.PORT);
        boolean nat = service.mode() == Mode.NAT;
        List<FlowRecord> records = Stream.of(
                        new Flow(FlowKey.of(client, 0), endpoint, 0, Flow.OPEN),
                        new Flow(FlowKey.of(client, 40_001), endpoint, nat ? 50_001 : 0, Flow.OPEN),
                        new Flow(FlowKey.of(client, 40_002), endpoint, nat ? 50_002 : 0, Flow.CLIENT_FIN),
                        new Flow(FlowKey.of(client, 40_003), endpoint, nat ? 50_003 : 0, Flow.ENDPOINT_FIN),
                        Flow.closed(FlowKey.of(client, 40_004)))
                .map(flow -> new FlowRecord(flow, 1_798_588_800_000L, -7, NOW_MILLIS - 250))
                .toList();
        Position after = new Position(HashKey.of(service.table()), 2, 3);
        return List.of(
                new Message(after, 6, null),
                new Message(after, 6, new FlowLog.Page(List.of(), 3)),
                new Message(after, 6, new FlowLog.Page(records, 8)));
    }
}
