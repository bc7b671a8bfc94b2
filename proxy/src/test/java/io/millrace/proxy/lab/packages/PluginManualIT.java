package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RecordingBackend;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The steps of the page on plug-ins, with the tarball and on the page's ports. */
@Tag("packages")
@ExtendWith(OwnNetwork.class)
@Timeout(300)
final class PluginManualIT {
    private static final String PAGE = "PLUGINS.md";

    @Test
    void theCommandsPrintWhatThePageShows(@TempDir Path work) throws Exception {
        Packages.assumeTestable();
        Path home = Files.createDirectory(work.resolve("millrace"));
        Shell.HOST.run("tar -xf \"$1\" --strip-components=1 -C \"$2\"", Packages.TARBALL, home);
        Shell shell = Shell.HOST.through(
                "env",
                "-i",
                "--chdir=" + work,
                "PATH=%s/bin:%s/bin:/usr/bin:/bin".formatted(home, System.getProperty("java.home")),
                "LIB=" + home.resolve("lib"),
                "MILLRACE_RUNTIME_DIR=" + work.resolve("run"));
        Files.writeString(work.resolve("TenantFilter.java"), CodeBlocks.first(PAGE, "java"));
        assertThat(shell.run(CodeBlocks.first(PAGE, "sh"))).isEmpty();

        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                NotifySocket readiness = new NotifySocket("@" + work)) {
            Files.writeString(
                    work.resolve("millrace.yaml"),
                    CodeBlocks.first(PAGE, "yaml").replace("127.0.0.1:3000", backend.address()));
            try (ChildProcess node =
                    shell.through("NOTIFY_SOCKET=@" + work).start("exec millrace run \"$PWD/millrace.yaml\"")) {
                assertThat(readiness.await(node::lines)).isEqualTo("READY=1");
                String session = CodeBlocks.first(PAGE, "console").replace("/etc/millrace", work.toString());
                for (String step : session.substring("$ ".length()).split("\n\\$ ", -1)) {
                    String[] commandAndOutput = step.strip().split("\n", 2);
                    // Without a terminal, curl writes its progress to standard error.
                    assertThat(shell.run(commandAndOutput[0].replace("curl ", "curl -sS ")))
                            .isEqualTo(commandAndOutput[1]);
                }
                assertThat(shell.run("curl -sS -H 'X-Tenant: acme' localhost:8080"))
                        .isEqualTo("hello");
            }
        }
    }
}
