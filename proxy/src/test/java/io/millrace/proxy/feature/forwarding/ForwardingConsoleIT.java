package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.DIRECT6;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT4;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.ConsolePage;
import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node whose kernel forwards. */
@Tag("forwarding")
@Timeout(180)
@ExtendWith(OwnNetwork.class)
class ForwardingConsoleIT {

    @Test
    void showsDrainsAndDisconnectsForwardedClients(@TempDir Path directory) throws Exception {
        List<Service> services = List.of(NAT4, DIRECT6);
        String token = "0123456789abcdef".repeat(2);
        String text = "admin: { bind: 10.9.0.11:9900, token-file: " + ConsolePage.tokenFile(directory, "ann", token)
                + " }\n" + ForwardingLab.config(services, "", "");
        try (ForwardingLab lab = new ForwardingLab(null);
                Browser browser = Browser.start()) {
            Machine host = lab.hosts.get(0);
            AdminNode node = host.call(() -> AdminNode.start(directory, text));
            try {
                ConsolePage page = new ConsolePage(browser);
                page.open("http://10.9.0.11:9900/");
                page.enterToken(token);
                page.awaitText(".flows", "nat to nat-tcp4");
                page.awaitText(".flows", "direct to direct-tcp6");
                page.awaitText(".channel", "a 100 %");
                lab.awaitNewClients(services, 'a');
                List<Client> open = lab.connect(services, 3, 'a');
                page.awaitMatch("#forwarding", "nat at 10.8.0.1:7000: 3 open.*10.9.0.21:7000: 3 open, .*B received");
                page.awaitMatch("#forwarding", "direct at .fd00:8:[0:]*2.:7000: 3 open.*replies not seen");
                page.awaitText("#totals", "open6");

                page.change("Drain a of nat-tcp4", "new switch");
                lab.awaitNewClients(List.of(NAT4), 'b');
                ForwardingLab.expect(open, 'a');
                page.inspect("forwarding", "#forwarding");

                page.change("Disconnect 10.9.0.21:7000", "switchover");
                page.awaitText(ConsolePage.DIALOG, "Ended 3 connections.");
                ForwardingLab.expect(open.subList(0, 3), '!');
            } finally {
                host.call(() -> {
                    node.close();
                    return node;
                });
            }
        }
    }
}
