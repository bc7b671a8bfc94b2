package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.Lan;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("benchmarks")
@Timeout(400)
class KubernetesStudyIT {

    @Test
    void aShortRunLosesNoRequest() {
        assumeThat(Lan.obstacleOrNull()).isNull();
        assumeThat(System.getenv("MILLRACE_GATEWAY_API"))
                .as("MILLRACE_GATEWAY_API")
                .isNotBlank();
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        int exit = CompareMain.execute(
                writer, writer, "--tree=.. kubernetes --routes=5 --warmup=0 --changes=2".split(" "));
        assumeThat(output.toString()).doesNotContain("run bench/install-peers.sh");
        assertThat(exit).as("%s", output).isZero();
        assertThat(output.toString()).containsPattern("Failed requests +\\| +0 of [1-9]");
    }
}
