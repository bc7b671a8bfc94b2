package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link UpgradeRounds} in namespaces with no route out, whose processes all end with it. */
@Timeout(900)
final class UpgradeUnderLoadIT {
    /** The shell stays, because process 1 must reap each successor once its parent is gone. */
    private static final String INIT = "ip link set lo up; \"$@\"; exit";

    @TempDir
    private Path directory;

    @Test
    @Tag("upgrade")
    void twoUpgradesWithTheDefaultWarmUpLoseNothing() throws Exception {
        run(2, "auto");
    }

    @Test
    @Tag("upgrade")
    void twentyUpgradesLoseNothing() throws Exception {
        run(20, "off");
    }

    private void run(int rounds, String warmUp) throws Exception {
        Shell isolated = Shell.HOST.through("unshare", "--net", "--pid", "--kill-child", "--mount-proc");
        assumeTrue(isolated.attempt("true").exit() == 0, "needs root, for network and PID namespaces");
        String java = System.getProperty("java.home");
        Shell.Result result = isolated.through(
                        "env",
                        "MILLRACE_JAVA=" + java,
                        "MILLRACE_ARCHIVE=now",
                        "MILLRACE_RUNTIME_DIR=" + directory.resolve("run"),
                        "CLASSPATH=" + System.getProperty("java.class.path"))
                .attempt(
                        INIT,
                        java + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Djava.io.tmpdir=" + directory,
                        UpgradeRounds.class.getName(),
                        directory,
                        rounds,
                        warmUp);
        System.out.println(result.output());
        assertThat(result.exit()).as(result.output()).isZero();
    }
}
