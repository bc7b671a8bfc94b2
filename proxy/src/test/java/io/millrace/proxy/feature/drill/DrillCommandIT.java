package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lab")
final class DrillCommandIT {

    @TempDir
    private Path directory;

    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + GtmSetup.twoRegions());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private String plan(String text) throws IOException {
        return Files.writeString(directory.resolve("plan.yaml"), text).toString();
    }

    private String millrace(int exitCode, String... arguments) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("--address", "127.0.0.1:" + node.admin().address().getPort()));
        assertThat(Commands.execute(writer, writer, line.toArray(String[]::new)))
                .as("%s", output)
                .isEqualTo(exitCode);
        return output.toString();
    }

    @Test
    void aPlanWithMistakesChangesNothing() throws IOException {
        String plan =
                plan("# " + "long ".repeat(500) + "\nfail: [ { address-pool: east }, { address-pool: wst } ]\nx: 1");

        assertThat(millrace(2, "drill", "run", plan).lines())
                .satisfiesExactly(
                        first -> assertThat(first).startsWith(plan + ":2:49: ").endsWith("did you mean \"west\"?)"),
                        second -> assertThat(second).startsWith(plan + ":3:1: unknown key"));

        assertThat(millrace(0, "drill", "status")).isEqualTo("no drill is running\n");
        assertThat(millrace(1, "drill", "stop")).contains("no drill is running");
        assertThat(millrace(2, "drill", "preview", plan + ".missing")).contains("no such file");
    }

    @Test
    void aReportFileThatCannotBeWrittenIsRefusedBeforeTheDrillStarts() throws IOException {
        String plan = plan("{ fail: { address-pool: east }, duration: 1s }");

        for (Path page : List.of(directory, directory.resolve("missing/report.html"))) {
            assertThat(millrace(2, "drill", "run", plan, "--html", page.toString()))
                    .contains("a writable file");
        }

        assertThat(millrace(0, "drill", "status")).isEqualTo("no drill is running\n");
    }

    @Test
    void aRefusedPlanNeedsForceWhichIsAudited() throws IOException {
        CapturedLog log = CapturedLog.attached();
        String plan = plan("fail: [ { address-pool: west } ]");
        assertThat(millrace(1, "drill", "preview", plan)).contains("would refuse this plan");
        assertThat(millrace(1, "drill", "run", plan)).contains("203.0.113.0/24", "nothing has changed");

        assertThat(millrace(0, "drill", "run", plan, "--hold", "--force", "--reason", "fire"))
                .contains("until it is stopped", "forced by");

        assertThat(log.lines())
                .anyMatch(line -> line.message().matches("admin: drill drill is forced, by .*fire.*203.0.113.0/24.*"));
        assertThat(millrace(0, "ctl", "status")).contains("fails address pool west");
        assertThat(millrace(1, "drill", "run", plan, "--force")).contains("one drill at a time");
        assertThat(millrace(0, "drill", "stop")).contains("was stopped");
    }

    @Test
    void thePreviewWarnsOfALimitWithinTheTtl() throws IOException {
        String plan = plan(
                "{ fail: { address-pool: east }, expect: { traffic-moved-within: 30s, traffic-returned-within: 31s } }");

        assertThat(millrace(0, "drill", "preview", plan))
                .contains("traffic-moved-within cannot be met, because it includes the DNS TTL of 30 s")
                .doesNotContain("traffic-returned-within");
    }

    @Test
    void aDrillWithoutTrafficEndsByItselfAndDoesNotPass() throws IOException {
        String plan = plan("{ fail: { address-pool: east }, duration: 1s, expect: { traffic-moved-within: 1m } }");
        Path page = directory.resolve("report.html");

        assertThat(millrace(1, "drill", "run", plan, "--html", page.toString())).contains("its time is up");

        assertThat(page).content().contains("</html>");
        assertThat(millrace(0, "ctl", "explain", GtmSetup.WWW, "--from", "192.0.2.99"))
                .contains("A  " + GtmSetup.EAST);
        assertThat(millrace(0, "drill", "report", "--list")).contains("expired", "inconclusive");
        assertThat(millrace(0, "drill", "report", "--json")).contains("\"passed\":false");
    }
}
