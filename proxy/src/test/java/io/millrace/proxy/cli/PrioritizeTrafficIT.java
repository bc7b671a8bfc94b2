package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Thread priorities change only on request. */
@EnabledOnOs(OS.LINUX)
@Tag("process")
final class PrioritizeTrafficIT {
    private static final String PLAIN = """
            admin: { bind: "127.0.0.1:0" }
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web } ]
            pools: [ { name: web, endpoints: [ "127.0.0.1:1" ] } ]
            """;
    private static final String OPTED_IN = PLAIN + "node: { prioritize-traffic: true }\n";

    @TempDir
    private Path directory;

    /** The opted-in node starts last, so the other node's delay has passed when it logs the change. */
    @Test
    void onlyANodeThatOptsInAtItsStartLowersPriorities() throws Exception {
        Path plainFile = Files.writeString(directory.resolve("plain.yaml"), PLAIN);
        Path optedInFile = Files.writeString(directory.resolve("opted-in.yaml"), OPTED_IN);
        try (MillraceProcess plain = new MillraceProcess("run", plainFile.toString())) {
            plain.awaitLine(line -> line.contains("admin on "));
            Files.writeString(plainFile, OPTED_IN);
            plain.signal("HUP");
            plain.awaitLine(line -> line.contains("prioritize-traffic takes effect with the next start"));

            try (MillraceProcess optedIn =
                    new MillraceProcess(List.of("-Dio.netty.noUnsafe=false"), "run", optedInFile.toString())) {
                optedIn.awaitLine(line -> line.contains("admin on "));
                optedIn.awaitLine(line -> line.contains("traffic comes first"));
                assertThat(batchThreads(optedIn)).isPositive();
                assertThat(batchThreads(plain)).isZero();
            }
        }
    }

    private static int batchThreads(MillraceProcess millrace) throws IOException {
        int found = 0;
        try (var threads = Files.newDirectoryStream(Path.of("/proc/" + millrace.pid() + "/task"))) {
            for (Path thread : threads) {
                if (isBatch(thread)) {
                    found++;
                }
            }
        }
        return found;
    }

    /** Field 41 of proc_pid_stat(5) is the policy, and SCHED_BATCH is 3. Field 3 follows the name. */
    private static boolean isBatch(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            return stat.substring(stat.lastIndexOf(')') + 2)
                    .split(" ", -1)[41 - 3]
                    .equals("3");
        } catch (IOException threadEnded) {
            return false;
        }
    }
}
