package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code ctl gtm}, {@code ctl explain} and the traffic manager in {@code ctl status}. */
@ExtendWith(CleanState.class)
@ExpectedLog({"POOL_EMPTY", "FAILOVER"})
@Tag("lab")
class GtmCtlIT {

    private AdminNode node;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + GtmSetup.twoRegions());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void forcesAnAddressOfflineAndFailsBack() {
        assertThat(ctl(0, "gtm offline " + EAST + " --reason rack --for 1h"))
                .containsPattern("east .* forced offline, until .*: rack");
        assertThat(ctl(0, "status"))
                .contains("address pool east is unavailable", "is on backup west", "address 192.0.2.1: forced offline")
                .doesNotContain("LISTENER");
        assertThat(ctl(0, "explain " + WWW + " --from 192.0.2.99"))
                .startsWith(WWW + "  30  A  " + WEST)
                .contains("192.0.2.1 is offline", "the backup pools are active");
        assertThat(ctl(1, "gtm restore east/" + EAST)).contains("there is one of address 192.0.2.1");
        ctl(0, "gtm restore " + EAST);
        assertThat(ctl(0, "gtm failback " + WWW)).containsPattern("anyone +default: east +192.0.2.1 +normal");
    }

    @Test
    void aReloadMovesTrafficByWeight() throws Exception {
        String weighted = "admin: { bind: 127.0.0.1:0 }\n"
                + GtmSetup.twoRegions()
                        .replace(
                                "[ east ], backup: [ west ]",
                                "[ { pool: east, weight: %d }, { pool: west, weight: %d } ]");
        node.edit(weighted.formatted(70, 30));
        ctl(0, "reload");
        assertThat(ctl(0, "gtm services")).contains("default: east (weight 70), west (weight 30)");
        assertThat(ctl(0, "explain " + WWW + " --from 192.0.2.99")).contains("by weight: east 70%, west 30%");

        node.edit(weighted.formatted(0, 100));
        ctl(0, "reload");
        assertThat(GtmSetup.client(node.node()).resolve(WWW)).containsExactly(GtmSetup.WEST);
    }

    @Test
    void pinsAPolicy() {
        assertThat(ctl(2, "gtm pin " + WWW + " auto")).contains("default or backup");
        assertThat(ctl(0, "gtm pin " + WWW + " backup --policy anyone"))
                .containsPattern("backup: west .* pinned to backup");
        assertThat(ctl(0, "gtm overrides")).contains("policy anyone of service " + WWW);
        ctl(0, "gtm unpin " + WWW + " --policy 2");
        assertThat(ctl(0, "gtm services --json")).startsWith("{\"total\":1").doesNotContain("pinned");
        assertThat(ctl(0, "gtm pools --limit 1")).contains("east", "and 1 more (--offset 1");
    }

    private String ctl(int exitCode, String arguments) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String line = "ctl " + arguments + " --address 127.0.0.1:"
                + node.admin().address().getPort();
        assertThat(Commands.execute(writer, writer, line.split(" ", -1)))
                .as("%s", output)
                .isEqualTo(exitCode);
        return output.toString();
    }
}
