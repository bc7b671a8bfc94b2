package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The real proxies do what a comparison takes for granted of each of them. */
@Tag("benchmarks")
class ContendersIT {
    private static final Path TREE = Path.of("..").toAbsolutePath().normalize();
    private static final Settings LOGGED = new Settings(1, 1, 1, 1, 0, 1, true, 25);
    private static final int FILE_BYTES = 65_536;

    @ParameterizedTest
    @ValueSource(strings = {"millrace", "haproxy", "nginx"})
    void writesAccessLogsWhenTheyAreOnAndPassesOnTheEndOfInput(String name) throws IOException {
        Contender contender = contender(name);
        contender.prepare();
        try (Lab lab = new Lab(LOGGED, TREE, 0, 1, 19400);
                Server backend = lab.startBackend()) {
            assertThat(backend.pid()).isPositive();
            try (Server server = lab.start(contender, lab.backendPort(), "")) {
                assertThat(answer(server.port(Door.HTTP), false)).hasSizeGreaterThan(FILE_BYTES);
                assertThat(answer(server.port(Door.TCP_HALF_CLOSE), true)).hasSizeGreaterThan(FILE_BYTES);
            }
            String logs = Proc.read(lab.file(name + "-access.log").toString())
                    + Proc.read(lab.file(name + ".log").toString());
            assertThat(logs).contains("GET /64k HTTP/1.1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"millrace", "haproxy", "nginx", "haproxy-current", "nginx-current"})
    void logsTheRequestsOfTheProductionWorkloadWithoutTheirHeaders(String name) {
        Contender contender = contender(name);
        contender.prepare();
        try (Lab lab = new Lab(LOGGED, TREE, 0, 1, 19400);
                Server backend = lab.startBackend()) {
            assertThat(backend.pid()).isPositive();
            Load load;
            try (Server server = lab.start(contender, Door.Group.PRODUCTION)) {
                load = new ProductionStudy("", "", ProductionStudy.HTTP1, false).load(lab, server, 2);
            }

            String logs = Proc.read(lab.file(name + "-access.log").toString())
                    + Proc.read(lab.file(name + ".log").toString());
            assertThat(logs.lines()
                            .filter(line -> line.contains("/api/v2/orders/"))
                            .count())
                    .isPositive()
                    .isGreaterThanOrEqualTo(load.completed());
            assertThat(logs.contains("Sec-Fetch-Mode")).isFalse();
        }
    }

    @Test
    void theCopierLosesNothingWhenItsWritesArePartial() throws Exception {
        byte[] bytes = new byte[16 << 20];
        new Random(1).nextBytes(bytes);
        try (Lab lab = new Lab(LOGGED, TREE, 0, 1, 19400);
                ServerSocket backend = new ServerSocket();
                Socket client = new Socket()) {
            backend.setReceiveBufferSize(4096);
            backend.setSoTimeout(10_000);
            backend.bind(Server.address(0));
            Server copier = lab.start(new Copier(), Door.Group.PRODUCTION, backend.getLocalPort());
            // The connection that checked whether it listens.
            backend.accept().close();
            client.connect(Server.address(copier.port(Door.PRODUCTION)));
            FutureTask<Void> upload = new FutureTask<>(() -> {
                client.getOutputStream().write(bytes);
                client.shutdownOutput();
                return null;
            });
            new Thread(upload).start();
            try (Socket accepted = backend.accept()) {
                accepted.setSoTimeout(10_000);
                assertThat(accepted.getInputStream().readAllBytes()).isEqualTo(bytes);
            }
            upload.get();
        }
    }

    private static Contender contender(String name) {
        if (CurrentPeers.NAMES.contains(name)) {
            assumeTrue(CurrentPeers.ofThisUser().isInstalled(name), "run bench/install-peers.sh");
            return CurrentPeers.ofThisUser().named(name);
        }
        return switch (name) {
            case "haproxy" -> Peer.HAPROXY;
            case "nginx" -> Peer.NGINX;
            default -> Millrace.of(name, TREE);
        };
    }

    /** All that comes back for a request, whose sender says at once that no more follows, or keeps his side open. */
    private static byte[] answer(int port, boolean halfClosed) throws IOException {
        try (Socket client = new Socket()) {
            client.setSoTimeout(10_000);
            client.connect(Server.address(port));
            client.getOutputStream()
                    .write("GET /64k HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            if (halfClosed) {
                client.shutdownOutput();
            }
            return client.getInputStream().readAllBytes();
        }
    }
}
