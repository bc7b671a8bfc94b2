package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.cli.demo.DemoPorts;
import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The README's first command in a fresh clone of the last commit. */
@Tag("packages")
final class FreshCloneIT {
    private static final String COMMAND = "bin/millrace demo";

    @Test
    void theDemoBuildsAndServes(@TempDir Path clone) throws Exception {
        assumeTrue(Files.exists(Packages.CHECKOUT.resolve(".git")), "the sources are not a git checkout");
        Shell.HOST.run("git clone --quiet --depth=1 \"file://$1\" \"$2\"", Packages.CHECKOUT, clone);
        assertThat(clone.resolve("README.md")).content().contains(COMMAND);

        DemoPorts ports = FreePorts.forDemo();
        String freePorts = " --http-port %d --tcp-port %d --admin-port %d --control-port %d --server-port %d"
                .formatted(ports.http(), ports.tcp(), ports.admin(), ports.control(), ports.firstServer());
        try (ChildProcess demo = Shell.HOST.start("cd \"$1\"; exec " + COMMAND + freePorts, clone)) {
            Await.until(
                    Duration.ofMinutes(10),
                    () -> "the demo's instructions; output: " + demo.lines(),
                    () -> !demo.alive() || demo.count("curl http://") > 0);
            assertThat(demo.alive()).as("%s", demo.lines()).isTrue();
            assertThat(Packages.get(ports.http())).contains("zone-a");
        }
    }
}
