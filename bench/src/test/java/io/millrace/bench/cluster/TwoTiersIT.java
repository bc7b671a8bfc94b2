package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the files of {@code examples/two-tiers} unchanged. */
@Tag("forwarding")
@Timeout(600)
final class TwoTiersIT {
    private static final Path EXAMPLE = ProgramLab.HOME.resolve("examples/two-tiers");
    private static final List<Integer> FORWARDERS = List.of(1, 2);
    private static final List<Integer> PROXIES = List.of(3, 4);
    private static final int APPLICATION = 5;
    private static final int ROUTER = 6;
    private static final int CLIENTS = 7;
    private static final int SOCKETS = 30;
    private static final String VIA_FIRST = "from 10.77.0.7 via 10.77.0.3";
    private static final String VIA_BOTH = VIA_FIRST + ", from 10.77.0.7 via 10.77.0.4";

    @AutoClose
    private LabSite site;

    private EcmpGroup ecmp;

    @Test
    void tlsWebSocketsSurviveTheLossOfEitherForwarder() throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new LabSite(CLIENTS, FORWARDERS);
        install();
        start();
        NodeProcess clients = startClients();
        assertThat(clients.ask(SOCKETS)).as(site::logs).isEqualTo(VIA_BOTH);

        // From here on, the hash alone would send half of the sockets to the wrong proxy.
        site.output(1, LabSite.millrace("ctl", "drain", "https/10.77.0.3:443"));
        KernelFlows.awaitCopies(site, CLIENTS, FORWARDERS);
        for (int host : FORWARDERS) {
            long lostNanos = System.nanoTime();
            site.lan().powerCycle(host);
            assertThat(clients.ask(0)).as(site::logs).isEqualTo(VIA_BOTH);
            LabSite.printTime("from the loss of forwarder " + host + " until all sockets have a response", lostNanos);
            site.await("the router drops the forwarder", () -> !ecmp.nextHops().contains(host));
            site.lan().attach(host);
            ecmp.join(host);
            site.startNode(host);
            awaitForwarders();
            assertThat(clients.ask(0)).as(site::logs).isEqualTo(VIA_BOTH);
        }
        clients.kill();

        site.output(1, LabSite.millrace("ctl", "ready", "https/10.77.0.3:443"));
        long stoppedNanos = System.nanoTime();
        site.terminate(4);
        awaitHealthyProxies(1);
        LabSite.printTime("until the forwarders avoid a stopping proxy", stoppedNanos);
        assertThat(site.shell(4, "ss -Htln"))
                .as("the listeners of the stopping proxy")
                .contains(":443 ");
        assertThat(startClients().ask(SOCKETS)).as(site::logs).isEqualTo(VIA_FIRST);
    }

    private void install() throws IOException {
        Path script = Files.copy(EXAMPLE.resolveSibling("make-certificates"), site.file("make-certificates"));
        site.output(CLIENTS, List.of("bash", script.toString()));
        site.shell(CLIENTS, "umask 077; echo ops $(openssl rand -hex 32) > '" + site.file("admin.token") + "'");
        Files.writeString(site.file("hosts"), EcmpGroup.ADDRESS + " chat.example.com\n");
        for (int host : FORWARDERS) {
            site.writeCertificate("forwarder-" + host);
            Files.copy(EXAMPLE.resolve("forwarder-" + host + ".yaml"), site.config(host));
        }
        for (int host : PROXIES) {
            Files.copy(EXAMPLE.resolve("proxy.yaml"), site.config(host));
            ForwardingSite.acceptDirect(site, host, EcmpGroup.ADDRESS);
        }
    }

    private void start() throws IOException {
        site.startJava(APPLICATION, "application", WebSocketBackend.class).answer();
        PROXIES.forEach(site::startNode);
        ecmp = new EcmpGroup(site, ROUTER, FORWARDERS);
        ecmp.startRouter(CLIENTS, EXAMPLE.resolve("router.conf"));
        for (int host : FORWARDERS) {
            ecmp.join(host);
            site.startNode(host);
        }
        awaitForwarders();
        awaitHealthyProxies(2);
    }

    private NodeProcess startClients() {
        return site.startJava(
                CLIENTS,
                "clients",
                WebSocketClients.class,
                "wss://chat.example.com/",
                site.file("certs/internal-ca.pem").toString(),
                site.file("hosts").toString());
    }

    private void awaitForwarders() {
        FORWARDERS.forEach(site::awaitReady);
        site.await("the router uses both forwarders", () -> ecmp.nextHops().equals(FORWARDERS));
        ecmp.awaitBfd();
    }

    private void awaitHealthyProxies(int count) {
        for (int host : FORWARDERS) {
            site.await(
                    "forwarder " + host + " has " + count + " healthy proxies",
                    () -> site.get(host, "/pools/https").findValuesAsString("health").stream()
                                    .filter("up"::equalsIgnoreCase)
                                    .count()
                            == count);
        }
    }
}
