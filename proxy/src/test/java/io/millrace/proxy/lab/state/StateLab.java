package io.millrace.proxy.lab.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.feature.forwarding.ForwardedClients;
import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.PluginJars;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsFront;
import io.millrace.proxy.testing.udp.NameServer;
import io.netty.pkitesting.CertificateBuilder;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;

/** The nodes of one run, with their backends and sources, on fixed ports of an {@link OwnNetwork}. */
final class StateLab implements Closeable {
    private final Deque<AutoCloseable> started = new ConcurrentLinkedDeque<>();
    final Path directory;
    final List<Sample> samples = new CopyOnWriteArrayList<>();
    /** The events happen to the first. */
    final List<StateNode> nodes = new ArrayList<>();

    final Background threads = closing(new Background());
    final NameServer names = closing(new NameServer());
    final FakeApi kubernetes = closing(new FakeApi());

    /** The samples that need the API server to create their state, and the one that then makes it fail. */
    final Phaser kubernetesUsers = new Phaser(1);

    final ForwardedClients forwarded = closing(new ForwardedClients());
    final FakeCa ca = new FakeCa(closing(TlsFront.start(Certificates.ecdsa("127.0.0.1"), "127.0.0.1:8000")));

    StateLab(Path directory) throws Exception {
        this.directory = directory;
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.write(
                directory,
                "node",
                Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "node")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        PluginJars.write(directory.resolve("instance.jar"), InstanceFilter.class, Map.of());
        HttpServer server = HttpServer.create(new InetSocketAddress(8000), 512);
        server.createContext("/", this::serve);
        server.createContext("/acme", ca::serve);
        server.setExecutor(task -> {
            var unused = threads.start(Executors.callable(task));
        });
        server.start();
        started.push(() -> server.stop(0));
    }

    <T extends AutoCloseable> T closing(T resource) {
        started.push(resource);
        return resource;
    }

    /** The local address names the sample and its server; see {@link Sample#expand}. */
    private void serve(HttpExchange call) throws IOException {
        byte[] address = call.getLocalAddress().getAddress().getAddress();
        Sample sample = samples.get(Byte.toUnsignedInt(address[2]));
        String published = sample.published;
        switch (address[3]) {
            case 1 -> serveA(sample, call);
            case 2 -> respond(call, 200, "B");
            default -> {
                call.getResponseHeaders()
                        .add("X-Consul-Index", "" + Integer.toUnsignedLong(Objects.hashCode(published)));
                respond(call, published == null ? 503 : 200, String.valueOf(published));
            }
        }
    }

    private static void serveA(Sample sample, HttpExchange call) throws IOException {
        switch (call.getRequestURI().getPath()) {
            case "/hold" -> {
                sample.holdsRequest.countDown();
                return;
            }
            case "/work" -> {
                sample.workers.acquireUninterruptibly();
                Pace.pause(Duration.ofMillis(100));
                sample.workers.release();
            }
            default -> call.getResponseHeaders().add("Cache-Control", "max-age=3600");
        }
        respond(call, sample.status, "A" + new String(call.getRequestBody().readAllBytes(), UTF_8));
    }

    static void respond(HttpExchange call, int status, String body) throws IOException {
        try (call) {
            boolean head = call.getRequestMethod().equals("HEAD");
            call.sendResponseHeaders(status, head ? -1 : body.length());
            if (!head) {
                call.getResponseBody().write(body.getBytes(UTF_8));
            }
        }
    }

    @Override
    public void close() {
        assertAll(started.stream().map(each -> each::close));
    }
}
