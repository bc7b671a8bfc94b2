package io.millrace.proxy.cli;

import io.millrace.proxy.cli.demo.DemoDrill;
import io.millrace.proxy.cli.demo.DemoPorts;
import io.millrace.proxy.cli.demo.DemoTraffic;
import io.millrace.proxy.cli.demo.SampleSite;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.OwnNameServer;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.OptionalInt;

/** What a user of the demo is told: where it listens and what to try, by the configuration that runs. */
final class DemoGuide {
    private final Path file;
    private final Config config;
    private final DemoPorts ports;
    private final DemoDrill drill;

    /** @param drill null for none */
    DemoGuide(Path file, Config config, DemoPorts ports, DemoDrill drill) {
        this.drill = drill;
        this.file = file;
        this.config = config;
        this.ports = ports;
    }

    void print(PrintWriter out) {
        String http = addressOrNull(Protocol.HTTP);
        String tcp = addressOrNull(Protocol.TCP);
        long pid = ProcessHandle.current().pid();
        out.printf("%nMillrace demo, process %d, configuration in %s%n%n", pid, file);
        printAddresses(out, http, tcp);
        printSteps(out, http, tcp);
        printRegionSteps(out);
        printDrill(out);
        out.printf("%nEdit %s and reload it without dropping connections: kill -HUP %d%n", file, pid);
        out.printf("Press Ctrl-C to stop.%n%n");
        out.flush();
    }

    private void printAddresses(PrintWriter out, String http, String tcp) {
        if (http != null) {
            out.printf("  %-28s  HTTP, to web servers in zone-a (primary) and zone-b (backup)%n", "http://" + http);
        }
        if (tcp != null) {
            out.printf("  %-28s  TCP, to an echo server in each zone%n", tcp);
        }
        if (config.admin() != null) {
            String admin = "http://" + IpLiteral.textWithPort(config.admin().bind());
            out.printf("  %-28s  web console: view status, drain zones and run drills%n", admin);
        }
        out.printf("  %-28s  API that stops, starts and slows the sample zones%n%n", control());
        if (!reachesSampleServers()) {
            out.printf("No endpoint in %s is a sample server of this run; delete the file to start over.%n%n", file);
        }
    }

    private void printSteps(PrintWriter out, String http, String tcp) {
        out.printf("Try this in another terminal:%n");
        if (http != null) {
            out.printf("  curl http://%s/hello%n", http);
        }
        if (tcp != null) {
            out.printf("  (echo hello; sleep 1) | curl -sm 2 telnet://%s%n", tcp);
        }
        out.printf("%nThen stop the primary zone, repeat the requests, and start it again:%n");
        out.printf("  curl -X POST %s/zones/zone-a/stop%n", control());
        out.printf("  curl -X POST %s/zones/zone-a/start%n", control());
        out.printf("The log shows the failover, its cause and its duration. Traffic returns to the zone in steps,%n");
        out.printf("within about ten seconds.%n");
        out.printf(
                "%nOr make the zone take %d s for each HTTP request, while its health checks still pass:%n",
                SampleSite.SLOW_SECONDS);
        out.printf("  curl -X POST %s/zones/zone-a/slow%n", control());
        out.printf("  curl -X POST %s/zones/zone-a/restore%n", control());
        out.printf(
                "With `overload: on`, traffic moves to zone-b within about ten seconds, and returns after the restore.%n");
    }

    private void printRegionSteps(PrintWriter out) {
        OwnNameServer gtm = config.find(OwnNameServer.class);
        if (gtm == null) {
            return;
        }
        InetSocketAddress dns = gtm.binds().get(0);
        String dig =
                "dig @" + dns.getAddress().getHostAddress() + " -p " + dns.getPort() + " +short www.gtm.example.com";
        out.printf(
                "%nThe traffic manager answers DNS queries with region-a (127.0.0.2) or, if that fails, region-b (127.0.0.3):%n");
        out.printf("  %-76s  # 127.0.0.2%n", dig);
        out.printf("  curl -X POST %s/regions/region-a/stop; sleep 4%n", control());
        out.printf("  %-76s  # 127.0.0.3: the switch%n", dig);
        out.printf("  curl -X POST %s/regions/region-a/start; sleep 8%n", control());
        out.printf("  %-76s  # 127.0.0.2: the return%n", dig);
        out.printf("  %-76s  # 127.0.0.3: another policy%n", dig + " +subnet=203.0.113.0/24");
    }

    private void printDrill(PrintWriter out) {
        if (drill == null || config.admin() == null || sampleTrafficPort().isEmpty()) {
            return;
        }
        out.printf(
                "%nA sample client sends %d requests a second. With both zones running, rehearse the loss of zone-a%n",
                DemoTraffic.REQUESTS_PER_SECOND);
        out.printf("in a drill. It takes under 30 s, rolls back by itself and writes a report with a chart:%n");
        out.printf(
                "  %s drill run %s --html %s --address http://%s%n",
                LauncherPath.command(),
                LauncherPath.quoted(drill.plan()),
                LauncherPath.quoted(drill.report()),
                IpLiteral.textWithPort(config.admin().bind()));
    }

    /** The port of the HTTP listener on 127.0.0.1, unless the file was edited to have none, or no sample server. */
    OptionalInt sampleTrafficPort() {
        String http = addressOrNull(Protocol.HTTP);
        return http != null && http.startsWith("127.0.0.1:") && reachesSampleServers()
                ? OptionalInt.of(Integer.parseInt(http.substring(http.indexOf(':') + 1)))
                : OptionalInt.empty();
    }

    private String control() {
        return "http://127.0.0.1:" + ports.control();
    }

    private String addressOrNull(Protocol protocol) {
        return config.listeners().stream()
                .filter(listener -> listener.protocol() == protocol)
                .map((ListenerConfig listener) -> listener.binds().get(0))
                .map(IpLiteral::textWithPort)
                .findFirst()
                .orElse(null);
    }

    private boolean reachesSampleServers() {
        return config.pools().stream()
                .flatMap(pool -> pool.zones().stream())
                .flatMap(zone -> zone.endpoints().stream())
                .anyMatch(endpoint -> ports.ofServer(endpoint.address().getPort()));
    }
}
