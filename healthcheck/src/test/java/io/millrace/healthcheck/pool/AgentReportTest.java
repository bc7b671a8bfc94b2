package io.millrace.healthcheck.pool;

import static io.millrace.healthcheck.pool.AgentReport.INITIAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class AgentReportTest {

    private static final Map<String, AdminState> STATES =
            Map.of("ready", AdminState.READY, "drain", AdminState.DRAINING, "maint", AdminState.MAINTENANCE);
    private static final List<String> KNOWN = List.of("up", "down", "fail", "stopped", "ready", "drain", "maint");
    private static final List<String> UNKNOWN =
            List.of("upgrading", "50", "%", "-5%", "7.5%", "5%%", "99999999999%", "maxconn:", "<b>", "?down");

    @Test
    void theLastWordOfEachKindCountsAndTheRestStays() {
        for (int seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            AgentReport report = INITIAL;
            int percent = 100;
            boolean down = false;
            AdminState state = AdminState.READY;
            for (int replies = 0; replies < 8; replies++) {
                List<String> words = new ArrayList<>();
                boolean valid = false;
                for (int left = random.nextInt(1, 5); left > 0; left--) {
                    int kind = random.nextInt(3);
                    String word = (kind == 0 ? UNKNOWN : KNOWN).get(random.nextInt(kind == 0 ? 10 : 7));
                    if (kind == 1) {
                        int number = random.nextInt(1 << random.nextInt(20));
                        word = number + "%";
                        percent = Math.min(number, 25_600);
                    } else if (STATES.containsKey(word)) {
                        state = STATES.get(word);
                    } else if (kind == 2) {
                        down = !word.equals("up");
                    }
                    valid |= kind > 0;
                    words.add(random.nextBoolean() ? word : word.toUpperCase(Locale.ROOT));
                }
                String reply = String.join(" ".repeat(random.nextInt(1, 3)), words)
                        + (random.nextBoolean() ? " #up 1% # maint" : "");

                AgentReport next = report.after(reply);

                assertThat(next != null).as("seed %d: %s", seed, reply).isEqualTo(valid);
                report = valid ? next : report;
                assertThat(List.of(report.percent(), report.state(), report.down()))
                        .as("seed %d: %s", seed, reply)
                        .isEqualTo(List.of(percent, state, down));
                assertThat(INITIAL.after(report.asReply()).asReply()).isEqualTo(report.asReply());
            }
        }
    }

    @Test
    void aDescriptionStaysUntilTheStateChanges() {
        AgentReport down = INITIAL.after("fail# disk full").after("20%");

        assertThat(down.asReply()).isEqualTo("20% down #disk full");
        assertThat(down.after("up").asReply()).isEqualTo("20%");
    }

    @Test
    void maxconnAndAnEmptyLineAreValidButChangeNothing() {
        assertThat(INITIAL.after("")).isEqualTo(INITIAL);
        assertThat(INITIAL.after("maxconn:30"))
                .isEqualTo(new AgentReport(100, AdminState.READY, false, "", "maxconn:30"));
    }
}
