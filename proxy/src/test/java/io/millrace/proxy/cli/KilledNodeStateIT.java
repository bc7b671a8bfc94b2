package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.client.ExitCode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The state directory that a package sets and the default one, with real processes and {@code ctl}. */
@Tag("process")
class KilledNodeStateIT {

    private static final String ADMIN_ON = "admin on ";

    @TempDir
    private Path directory;

    @Test
    void aDrainSurvivesKillRightAfterItsCallAndTheDirectoryHasOneOwner() throws Exception {
        Files.writeString(directory.resolve("lb.yaml"), """
                node: { workers: 1 }
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, endpoints: [ 127.0.0.1:9, 127.0.0.1:10 ] } ]
                """);
        try (MillraceProcess node = start()) {
            ctl(node, "drain", "app/127.0.0.1:9", "--reason", "new disk", "--scope", "node");
            node.signal("KILL");
            node.awaitExit();
        }
        try (MillraceProcess node = start()) {
            assertThat(ctl(node, "status")).containsPattern("app/127.0.0.1:9: draining, by .*: new disk");
            try (MillraceProcess second = start()) {
                assertThat(second.awaitExit()).isEqualTo(ExitCode.FAILED);
                assertThat(second.lines()).anyMatch(line -> line.contains("in use by another node"));
            }
        }
    }

    @Test
    void byDefaultADrainSurvivesKillAndASecondNodeRunsWithoutState() throws Exception {
        Files.writeString(directory.resolve("lb.yaml"), """
                node: { workers: 1 }
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, endpoints: [ 127.0.0.1:9, 127.0.0.1:10 ] } ]
                """);
        try (MillraceProcess node = startWithDefault()) {
            ctl(node, "drain", "app/127.0.0.1:9", "--reason", "new disk");
            node.signal("KILL");
            node.awaitExit();
        }
        try (MillraceProcess node = startWithDefault()) {
            assertThat(ctl(node, "status")).contains("new disk");
            try (MillraceProcess second = startWithDefault()) {
                assertThat(ctl(second, "status")).doesNotContain("new disk", "without a state directory");
                ctl(second, "drain", "app/127.0.0.1:10");
                assertThat(ctl(second, "status")).containsPattern("without a state directory.*in use");
                assertThat(second.lines()).anyMatch(line -> line.matches(".*without a state directory.*in use.*"));
            }
        }
    }

    private MillraceProcess startWithDefault() throws Exception {
        return new MillraceProcess(
                List.of("env", "-u", "MILLRACE_STATE_DIR", "XDG_STATE_HOME=" + directory.resolve("state")),
                List.of(),
                "run",
                directory.resolve("lb.yaml").toString());
    }

    private MillraceProcess start() throws Exception {
        return new MillraceProcess(
                List.of("env", "MILLRACE_STATE_DIR=" + directory.resolve("state")),
                List.of(),
                "run",
                directory.resolve("lb.yaml").toString());
    }

    private static String ctl(MillraceProcess node, String... arguments) throws InterruptedException {
        String line = node.awaitLine(each -> each.contains(ADMIN_ON));
        List<String> command = new ArrayList<>(List.of("ctl"));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--address", line.substring(line.indexOf(ADMIN_ON) + ADMIN_ON.length())));
        StringWriter out = new StringWriter();
        PrintWriter writer = new PrintWriter(out, true);
        int exitCode = Commands.execute(writer, writer, command.toArray(String[]::new));
        assertThat(exitCode).as("%s", out).isEqualTo(ExitCode.FINE);
        return out.toString();
    }
}
