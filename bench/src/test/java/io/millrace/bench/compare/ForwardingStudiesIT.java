package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.Lan;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Short runs. The studies themselves fail on an error, a wrong path or a missing copy. */
@Tag("benchmarks")
@Timeout(400)
class ForwardingStudiesIT {
    @Test
    void everyContenderCarriesEveryWorkload() {
        String report = compare("forwarding --rounds=1 --warmup=0");

        for (String name :
                List.of("baseline", "routing", "routing-one-way", "nat", "direct", "haproxy", "nginx", "relay")) {
            assertThat(report.lines())
                    .filteredOn(line -> line.matches("\\| " + name + " \\| [1-9].*"))
                    .hasSize(3);
        }
    }

    private static String compare(String arguments) {
        assumeThat(Lan.obstacleOrNull()).isNull();
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);

        int exit = CompareMain.execute(writer, writer, ("--tree=.. " + arguments).split(" "));

        assertThat(exit).as("%s", output).isZero();
        return output.toString().replaceAll(" +", " ");
    }
}
