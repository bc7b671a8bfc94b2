package io.millrace.healthcheck.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class AgentDialogueTest {

    private static List<ProbeResult> read(String bytes, SplittableRandom cuts) {
        List<ProbeResult> results = new ArrayList<>();
        EmbeddedChannel channel = new EmbeddedChannel(new AgentDialogue(new ProbeOutcome() {
            @Override
            public void end(ProbeResult result) {
                results.add(result);
            }

            @Override
            public boolean isEnded() {
                return !results.isEmpty();
            }
        }));
        int at = 0;
        while (at < bytes.length()) {
            int end = cuts.nextInt(at, bytes.length()) + 1;
            channel.writeInbound(Unpooled.copiedBuffer(bytes.substring(at, end), ISO_8859_1));
            at = end;
        }
        channel.finishAndReleaseAll();
        return results;
    }

    private static String line(String bytes) {
        return read(bytes, new SplittableRandom(1)).getFirst().detail();
    }

    @Test
    void theFirstLineCountsWithSpacesBetweenItsWords() {
        assertThat(line("up,50%\tready #a, b\rdown\n")).isEqualTo("up 50% ready #a, b");
    }

    @Test
    void aLongLineLosesWholeWordsOrTheEndOfItsDescription() {
        assertThat(line("x".repeat(117) + " upgrading\n")).isEqualTo("x".repeat(117) + " ");
        assertThat(line("down #" + "x".repeat(500) + "\n"))
                .startsWith("down #xx")
                .hasSize(ProbeResult.MAX_DETAIL);
    }

    @Test
    void anyBytesInAnyPiecesGiveOnePrintableLineOrNone() {
        int lines = 0;
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StringBuilder bytes = new StringBuilder();
            random.ints(random.nextInt(1_500), seed % 2 * 14, 256).forEach(each -> bytes.append((char) each));
            int length = bytes.toString().split("[\r\n]", -1)[0].length();

            List<ProbeResult> results = read(bytes.toString(), random);

            assertThat(results).as("seed %d", seed).isEqualTo(read(bytes.toString(), random));
            List<Reason> expected = length > AgentDialogue.MAX_BYTES
                    ? List.of(Reason.TOO_LONG)
                    : length < bytes.length() ? List.of(Reason.PASSED) : List.of();
            assertThat(results).map(ProbeResult::reason).as("seed %d", seed).isEqualTo(expected);
            assertThat(results)
                    .as("seed %d", seed)
                    .allMatch(each -> each.detail().matches("[ -~]{0,120}"));
            lines += expected.contains(Reason.PASSED) ? 1 : 0;
        }
        assertThat(lines).isPositive();
    }
}
