package io.millrace.gtm.server;

import static io.millrace.gtm.zone.SampleZones.ip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.gtm.zone.Domain;
import io.millrace.gtm.zone.NameServer;
import io.millrace.gtm.zone.SampleZones;
import io.millrace.gtm.zone.Soa;
import io.millrace.gtm.zone.StaticRecord;
import io.millrace.gtm.zone.Zones;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the server with dig and dnsviz. */
@Tag("conformance")
class ConformanceIT {

    private static final DnsServer SERVER = new DnsServer(1, true);

    @TempDir
    Path directory;

    @BeforeAll
    static void start() throws IOException {
        Domain domain = new Domain(
                "gtm.test",
                List.of(new NameServer("ns1.gtm.test", List.of(ip("127.0.0.1")))),
                3600,
                Soa.defaults("gtm.test"),
                List.of(new StaticRecord.Txt("long.gtm.test", 300, "x".repeat(700))));
        SERVER.prepare(
                        DnsSettings.of(new InetSocketAddress(ip("127.0.0.1"), 0)),
                        Zones.of(List.of(domain), Map.of("www.gtm.test", SampleZones.BY_SOURCE)))
                .commit();
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    /** The last column is the whole OPT pseudosection, so it also shows that no unknown flag or option is echoed. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            8.1.1   | +noedns soa                                   | NOERROR | qr aa    | 1 |
            8.1.2   | +noedns type1000                              | NOERROR | qr aa    | 0 |
            8.1.3.1 | +noedns +cd soa                               | NOERROR | qr aa cd | 1 |
            8.1.3.2 | +noedns +ad soa                               | NOERROR | qr aa    | 1 |
            8.1.3.3 | +noedns +zflag soa                            | NOERROR | qr aa    | 1 |
            8.1.3.4 | +noedns +rec soa                              | NOERROR | qr aa rd | 1 |
            8.1.4   | +noedns +opcode=15 +header-only               | NOTIMP  | qr       | 0 |
            8.1.4   | +noedns +opcode=15 soa                        | NOTIMP  | qr       | 0 |
            8.2.1   | +edns=0 soa                                   | NOERROR | qr aa    | 1 | flags:; udp: 1232
            8.2.2   | +edns=1 soa                                   | BADVERS | qr       | 0 | flags:; udp: 1232
            8.2.3   | +edns=0 +ednsopt=100 soa                      | NOERROR | qr aa    | 1 | flags:; udp: 1232
            8.2.4   | +edns=0 +ednsflags=0x40 soa                   | NOERROR | qr aa    | 1 | flags:; udp: 1232
            8.2.5   | +edns=1 +ednsflags=0x40 soa                   | BADVERS | qr       | 0 | flags:; udp: 1232
            8.2.6   | +edns=1 +ednsopt=100 soa                      | BADVERS | qr       | 0 | flags:; udp: 1232
            8.2.7   | +dnssec +bufsize=512 +ignore dnskey           | NOERROR | qr aa    | 0 | flags: do; udp: 1232
            8.2.8   | +edns=0 +dnssec soa                           | NOERROR | qr aa    | 1 | flags: do; udp: 1232
            8.2.9   | +edns=1 +dnssec soa                           | BADVERS | qr       | 0 | flags: do; udp: 1232
            8.2.10  | +cookie +nsid +expire +subnet=0.0.0.0/0 soa   | NOERROR | qr aa    | 1 | flags:; udp: 1232 ; CLIENT-SUBNET: 0.0.0.0/0/0
            8.2.10  | +ednsopt=8:00000000 soa                       | NOERROR | qr aa    | 1 | flags:; udp: 1232 ; CLIENT-SUBNET: 0/0/0
            """)
    void passesRfc8906(String section, String options, String status, String flags, int answers, String opt)
            throws Exception {
        for (String transport : List.of("+notcp", "+tcp")) {
            String output = dig(transport + " " + options + " gtm.test").replace('\n', ' ');

            assertThat(output)
                    .as("%s %s", section, transport)
                    .contains("opcode: " + (status.equals("NOTIMP") ? "RESERVED15" : "QUERY"))
                    .contains("status: " + status + ",", "flags: " + flags + "; QUERY", "ANSWER: " + answers)
                    .doesNotContain("MBZ", "malformed", "mismatch");
            if (opt == null) {
                assertThat(output).doesNotContain("OPT PSEUDOSECTION");
            } else {
                assertThat(output).contains("; EDNS: version: 0, " + opt + " ;; QUESTION");
            }
        }
    }

    @Test
    void aTruncatedResponseKeepsItsOptRecordAndSucceedsOverTcp() throws Exception {
        assertThat(dig("+bufsize=512 +ignore txt long.gtm.test")).contains("flags: qr aa tc;", "EDNS: version: 0");
        assertThat(dig("+bufsize=512 txt long.gtm.test")).contains("ANSWER: 1", "(TCP)");
    }

    @Test
    void dnsvizFindsNoErrors() throws Exception {
        Path probe = directory.resolve("probe.json");
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/dnsviz")), "dnsviz is not installed");
        assumeTrue(new ProcessBuilder("unshare", "-rn", "true").start().waitFor() == 0, "no network namespaces");

        run(List.of(
                "unshare",
                "-rn",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                IsolatedProbe.class.getName(),
                probe.toString()));

        assertThat(run("dnsviz grok -P -r " + probe + " gtm.test www.gtm.test"))
                .contains("gtm.test./IN/SOA", "192.0.2.1", "nxdomain", "nodata")
                .doesNotContain("\"errors\"", "\"warnings\"");
    }

    /** Runs the server and dnsviz in a network namespace, because dnsviz always looks for a route to a root server. */
    static final class IsolatedProbe {
        private IsolatedProbe() {}

        public static void main(String[] args) throws Exception {
            execute("ip link set lo up");
            start();
            // The + keeps dnsviz from asking the zone's ancestors.
            System.exit(execute("dnsviz probe -A -4 -e 203.0.113.0/24 -x gtm.test+:ns1.gtm.test=127.0.0.1:" + port()
                    + " -o " + args[0] + " gtm.test www.gtm.test"));
        }

        private static int execute(String commandLine) throws Exception {
            return new ProcessBuilder(commandLine.split(" "))
                    .inheritIO()
                    .start()
                    .waitFor();
        }
    }

    private static int port() {
        return SERVER.addresses().get(0).getPort();
    }

    private String dig(String arguments) throws Exception {
        return run("dig -r @127.0.0.1 -p " + port() + " +noad +norec +nocookie +noednsneg " + arguments);
    }

    private String run(String commandLine) throws Exception {
        List<String> command = List.of(commandLine.split(" +"));
        assumeTrue(Files.isExecutable(Path.of("/usr/bin", command.get(0))), command.get(0) + " is not installed");
        return run(command);
    }

    private String run(List<String> command) throws Exception {
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).as(command.get(0)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
