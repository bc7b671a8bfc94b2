package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Three Millraces as their users start them, one of which is killed under load: every client is looked at.
 * {@code bench/cluster.sh takeover} does the same with five times as many, and allows only the sessions of the last 50 ms to be lost.
 */
@Tag("cluster")
@Timeout(600)
final class TakeoverIT {
    private static final int LIVE = 10_000;

    /** A node that stalls just before it is killed takes the sessions from before the stall with it. */
    private static final Takeover.Load LOAD = new Takeover.Load(1_000, 5, 3_000);

    @Test
    void eachClientOfAKilledNodeComesToItsBackendThroughAnotherOne() throws IOException {
        assumeThat(Lan.obstacleOrNull())
                .as("why there is no network of its own")
                .isNull();
        try (LabCluster cluster = new LabCluster(Takeover.HOSTS)) {
            Takeover.Result result = new Takeover(cluster, LOAD).killOneUnderLoad("web", LIVE);

            System.out.println("Takeover: " + result);
            Takeover.Outcome web = result.busy();
            assertThat(web.lost()).as("%s", web).isZero();
            assertThat(web.clients()).isGreaterThan(LIVE);
            assertThat(result.bystanders()).isEqualTo(new Takeover.Outcome(Takeover.BYSTANDERS, 0, 0, 0, 0, 0));
        }
    }
}
