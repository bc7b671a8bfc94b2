package io.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The clients of the events study, before a port that accepts no connection. */
@Tag("benchmarks")
class SilentServerIT {
    @Test
    @Timeout(60)
    void newClientsGiveUpAndRequestsWithoutAConnectionAreLost() throws IOException, InterruptedException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                HttpsClients clients = new HttpsClients("/", List.of());
                SteadyLoad load = new SteadyLoad(clients, silent.getLocalPort(), "a.test", 1, 100)) {
            NewClients.Plan plan = new NewClients.Plan(List.of("a.test"), 6, 100, 2, Duration.ofMillis(50));

            assertThat(NewClients.run(clients, silent.getLocalPort(), plan).served())
                    .isEmpty();

            // The timeline has no callback, so this polls it within the timeout of the test.
            while (load.timeline().complete() < 2) {
                Thread.sleep(20);
            }
            assertThat(load.timeline().slots(0, 2))
                    .allMatch(slot -> slot.late() == 0 && slot.lost() == 10 && slot.longestMillis() >= 2000);
        }
    }
}
