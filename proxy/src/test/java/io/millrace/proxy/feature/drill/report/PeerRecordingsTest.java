package io.millrace.proxy.feature.drill.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

class PeerRecordingsTest {
    private final SimulatedNode own = new SimulatedNode();
    private final SimulatedNode peer = new SimulatedNode();
    private final PeerRecordings recordings = new PeerRecordings(own.recording().drill());

    PeerRecordingsTest() {
        peer.name = "n2";
    }

    private boolean deliver(long peerAgeMillis, long ownAgeMillis) {
        byte[] message = PeerRecordings.encode(peer.recording(), () -> peerAgeMillis);
        return recordings.receive(Map.of("n2", ByteBuffer.wrap(message)), ownAgeMillis);
    }

    private List<Long> offsets() {
        return recordings.totals(own.recording(), SimulatedNode.START).parts().stream()
                .map(Totals.Part::offsetMillis)
                .toList();
    }

    @Test
    void clocksThatAgreePlaceARecordingExactly() {
        peer.startWallMillis += 12;
        deliver(1_000, 1_090);
        assertThat(offsets()).containsExactly(0L, 12L);
    }

    @Test
    void aWrongClockIsReplacedByTheFastestMessage() {
        peer.startWallMillis -= 3_600_000;
        deliver(1_000, 1_400);
        deliver(2_000, 2_030);
        deliver(3_000, 3_200);
        assertThat(offsets()).containsExactly(0L, 30L);
    }

    @Test
    void bothRecordingsOfARestartedNodeAreKept() {
        peer.lastMillis = 3_000;
        deliver(3_000, 3_000);
        assertThat(recordings.rolledBack(List.of("n2"))).isFalse();
        peer.resumed = true;
        peer.startWallMillis += 6_000;
        peer.endMillis = 3_000;
        assertThat(deliver(3_000, 9_010)).isTrue();
        assertThat(offsets()).containsExactly(0L, 0L, 6_000L);
        assertThat(recordings.rolledBack(List.of("n2"))).isTrue();
    }

    @Test
    void theRecordingOfAReleaseWithoutNodeTargetsCounts() throws IOException {
        JsonNode message = ReportJson.tree(ReportJson.write(new PeerRecordings.Message(0, peer.recording())));
        assertThat(((ObjectNode) message.get("recording")).remove("failedNodes"))
                .isNotNull();

        recordings.receive(Map.of("n2", ByteBuffer.wrap(ReportJson.compress(message))), 0);

        assertThat(offsets()).hasSize(2);
    }

    @Test
    void damagedMessagesAreIgnored() {
        byte[] good = PeerRecordings.encode(peer.recording(), () -> 0);
        Random random = new Random(25);
        for (int i = 0; i < 50; i++) {
            byte[] bad = Arrays.copyOf(good, random.nextInt(good.length - 8) + 1);
            bad[random.nextInt(bad.length)] ^= (byte) random.nextInt(256);
            assertThat(recordings.receive(Map.of("n2", ByteBuffer.wrap(bad)), 0))
                    .isFalse();
        }
        assertThat(offsets()).hasSize(1);
    }
}
