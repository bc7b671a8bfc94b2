package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.sessionsync.shared.SharedRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StateFileTest {

    /** A file of format 1. Every later release must read it, so never change it. */
    private static byte[] versionOne() throws IOException {
        try (InputStream in = StateFileTest.class.getResourceAsStream("state-v1.json")) {
            return in.readAllBytes();
        }
    }

    @Test
    void readsAStoredFileOfVersionOne() throws IOException {
        StoredState stored = StateFile.decode(versionOne());

        assertThat(stored.clusterName()).isEqualTo("millrace");
        assertThat(stored.cluster().records())
                .extracting(SharedRecord::value)
                .containsExactly("0 5cf5742a c0ef24ce", null, "maintenance");
        DecisionView view = new DecisionView(
                stored.node(),
                stored.cluster().records(),
                stored.node().get(0).author().atMillis());
        assertThat(PoolOverrides.effective(view, stored.pools()))
                .extracting(active -> active.override().scope().member() + " "
                        + active.override().state() + " " + active.override().weight() + " "
                        + active.override().origin())
                .containsExactly(
                        "a/127.0.0.1:10 null 5 anybody from 127.0.0.1",
                        "a/127.0.0.1:9 MAINTENANCE null anybody from 127.0.0.1: neue Festplatte für db 💾");
        assertThat(StateFile.decode(StateFile.encode(stored))).isEqualTo(stored);
    }

    @Test
    void aDamagedFileIsRefusedOrReadsTheSame() throws IOException {
        byte[] intact = versionOne();
        StoredState stored = StateFile.decode(intact);
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            byte[] damaged = Arrays.copyOf(intact, seed % 4 == 0 ? 1 + random.nextInt(intact.length) : intact.length);
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);

            Throwable refusal =
                    catchThrowable(() -> assertThat(StateFile.decode(damaged)).isEqualTo(stored));

            if (refusal != null) {
                assertThat(refusal).as("seed %d", seed).isInstanceOf(IOException.class);
            }
        }
        assertThat(catchThrowable(() -> StateFile.decode(new byte[0]))).hasMessageStartingWith("damaged");
    }
}
