package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.MillraceProcess;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.udp.DnsClient;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The program with 10,000 services and 100,000 source blocks, each in a policy of its own, in 256 MB of heap. */
@Tag("soak")
final class GtmScaleIT {
    private static final Duration BOUND = Duration.ofMinutes(2);
    private static final String STARTED = "traffic manager on 127.0.0.1:";

    private static String file(String east) {
        StringBuilder yaml = new StringBuilder("""
                gtm:
                  bind: 127.0.0.1:0
                  domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                  address-pools: [ { name: east, addresses: [ %s ] }, { name: west, addresses: [ 198.51.100.1 ] } ]
                  services:
                """.formatted(east));
        for (int block = 0; block < 100_000; block++) {
            if (block % 10 == 0) {
                yaml.append("    - name: s").append(block / 10).append(".gtm.example\n      policies:\n");
                yaml.append("        - { default: [ west ], backup: [ east ] }\n");
            }
            yaml.append("        - { from: [ ")
                    .append(network(block))
                    .append("/24 ], default: [ east ], backup: [ west ] }\n");
        }
        return yaml.toString();
    }

    private static String network(int block) {
        return (11 + (block >> 15)) + "." + ((block >> 7) & 255) + "." + 2 * (block & 127) + ".0";
    }

    /** Waits until the file has been loaded this many times, and returns a client of the DNS port. */
    private static DnsClient awaitLoad(MillraceProcess millrace, int times) {
        Supplier<List<String>> loads = () ->
                millrace.lines().stream().filter(line -> line.contains(STARTED)).toList();
        Await.until(BOUND, () -> millrace.lines().toString(), () -> loads.get().size() == times || !millrace.running());
        assertThat(loads.get()).as("%s", millrace.lines()).hasSize(times);
        String port = loads.get().get(times - 1).replaceFirst(".*" + STARTED + "([0-9]+) .*", "$1");
        return new DnsClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port)));
    }

    @Test
    @Timeout(300)
    void loadsAndReloads(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("gtm.yaml"), file("192.0.2.1"));
        List<String> heap = List.of("-Xmx256m", "-XX:+UseParallelGC", "-XX:+ExitOnOutOfMemoryError");
        try (MillraceProcess millrace = new MillraceProcess(heap, "run", file.toString())) {
            DnsClient client = awaitLoad(millrace, 1);
            assertThat(client.resolve("s9999.gtm.example", network(99_999))).containsExactly("192.0.2.1");
            assertThat(client.resolve("s9999.gtm.example", network(0))).containsExactly("198.51.100.1");

            Files.writeString(file, file("192.0.2.2"));
            millrace.signal("HUP");
            assertThat(awaitLoad(millrace, 2).resolve("s0.gtm.example", network(0)))
                    .containsExactly("192.0.2.2");
        }
    }
}
