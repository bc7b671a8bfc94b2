package io.millrace.proxy.lab.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Buffering in a node with 512 MB, in front of a gunicorn with two synchronous workers. */
@Tag("traffic")
@Timeout(300)
@ExtendWith(OwnNetwork.class)
class SlowClientsIT {
    private static final int BODY_BYTES = 700_000;

    /** Makes a download of 12 MiB. */
    private static final int REPEATS = 18;

    @Test
    void othersAreServedBesideTwoHundredStalledTransfersWhichThenFinish(@TempDir Path directory) throws Exception {
        List<RawClient> uploads = new ArrayList<>();
        List<RawClient> downloads = new ArrayList<>();
        try (Gunicorn app = Gunicorn.withWorkers(directory, 8001, 2);
                MillraceProgram node = new MillraceProgram(
                        directory.resolve("millrace.yaml"),
                        Setup.http(List.of("buffering: on"), List.of(), app.address()),
                        Map.of("MILLRACE_JVM_OPTS", "-XX:MaxRAM=512m", "MILLRACE_ARCHIVE", "off"))) {
            InetSocketAddress web = new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port());
            for (int i = 0; i < 100; i++) {
                uploads.add(RawClient.connect(web).send(head(1)).send(Arrays.copyOf(body(i), BODY_BYTES - 1)));
                downloads.add(
                        RawClient.connect(web, 64 * 1024).send(head(REPEATS)).send(body(i)));
                assertThat(downloads.get(i).reader().responseHead().status()).isEqualTo(200);
            }
            for (int i = 0; i < 40; i++) {
                try (RawClient other = RawClient.connect(web)) {
                    assertThat(other.exchange("GET /?0 HTTP/1.1\r\nHost: a\r\n\r\n")
                                    .status())
                            .isEqualTo(200);
                }
            }
            for (int i = 0; i < 100; i++) {
                byte[] body = body(i);
                uploads.get(i).send(new byte[] {body[BODY_BYTES - 1]});
                assertThat(Arrays.mismatch(uploads.get(i).response().body(), body))
                        .isNegative();
                for (int part = 0; part < REPEATS; part++) {
                    assertThat(Arrays.mismatch(downloads.get(i).readExactly(BODY_BYTES), body))
                            .isNegative();
                }
            }
            Files.readAllLines(Path.of("/proc/" + node.process().pid() + "/status")).stream()
                    .filter(line -> line.startsWith("VmHWM"))
                    .forEach(OwnNetwork::report);
            assertThat(node.process().lines()).noneMatch(line -> line.matches(".*(ERROR|buffering: |MiB reached).*"));
        } finally {
            for (RawClient client :
                    Stream.concat(uploads.stream(), downloads.stream()).toList()) {
                client.close();
            }
        }
    }

    private static String head(int repeats) {
        return "POST /repeat?" + repeats + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + BODY_BYTES + "\r\n\r\n";
    }

    private static byte[] body(int client) {
        byte[] body = new byte[BODY_BYTES];
        new Random(client).nextBytes(body);
        return body;
    }
}
