package io.millrace.proxy.lab.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.feature.forwarding.ForwardedClients;
import io.millrace.proxy.feature.policy.auth.TestSigner;
import io.millrace.proxy.lab.acme.Pebble;
import io.millrace.proxy.lab.discovery.ConsulAgent;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.PluginJars;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;

/** Two nodes, four backends, Consul, Pebble and an identity provider, on fixed ports of an {@link OwnNetwork}. */
final class Site implements Closeable {
    static final String REGISTRY = "registry";
    static final String CA = "ca";
    static final String IDENTITY = "identity-provider";
    static final List<String> NODES = List.of("lb-1", "lb-2");

    /** A failed order is retried after at most a twentieth of this. */
    private static final int CERTIFICATE_SECONDS = 600;

    final Outages outages = new Outages();
    final Background threads = new Background();
    final TestSigner signer = TestSigner.of("ES256", "site");
    final List<SiteNode> nodes = new ArrayList<>();
    private final Deque<Closeable> started = new ArrayDeque<>();
    private Pebble ca;
    private SiteIngresses ingresses;
    private ConsulAgent registry;
    private ForwardedClients forwarded;

    void start(Path directory) throws Exception {
        // Tests run without C2, where the JDK's AES-GCM takes seconds for a large upload. This JVM runs only the site.
        System.setProperty("jdk.tls.client.cipherSuites", "TLS_CHACHA20_POLY1305_SHA256");
        started.push(threads::close);
        ca = new Pebble(directory, CERTIFICATE_SECONDS, false);
        started.push(ca::close);
        registry = new ConsulAgent(directory);
        started.push(registry::close);
        ingresses = new SiteIngresses();
        started.push(ingresses);
        link(CA, loopback(14001), loopback(14000));
        link(REGISTRY, loopback(8501), loopback(8500));
        link(IDENTITY, loopback(9000), serve("/keys", this::sendKeys));
        for (String name : Backend.ALL) {
            link(
                    name,
                    new InetSocketAddress(Backend.host(name), Backend.PORT),
                    serve("/", new Backend(name, outages)::handle));
            register(name);
        }
        forwarded = new ForwardedClients();
        started.push(forwarded);
        Certificates.write(
                directory,
                "member",
                Certificates.serverBuilder(Algorithm.ecp256, "member")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        PluginJars.write(directory.resolve("stamp.jar"), StampFilter.class, Map.of());
        for (String name : NODES) {
            SiteNode node = new SiteNode(directory, name, "127.0.0.1" + nodes.size());
            started.push(node);
            nodes.add(node);
            node.start();
        }
        nodes.forEach(SiteNode::awaitServing);
    }

    SiteIngresses ingresses() {
        return ingresses;
    }

    Pebble ca() {
        return ca;
    }

    ForwardedClients forwarded() {
        return forwarded;
    }

    SiteNode node(String name) {
        return nodes.get(NODES.indexOf(name));
    }

    void register(String backend) {
        registry.register(Backend.host(backend), backend.substring(0, 1), "passing");
    }

    void deregister(String backend) {
        registry.deregister(Backend.host(backend));
    }

    private void sendKeys(HttpExchange exchange) throws IOException {
        byte[] keys = TestSigner.jwks(signer).getBytes(ISO_8859_1);
        exchange.sendResponseHeaders(200, keys.length);
        exchange.getResponseBody().write(keys);
        exchange.close();
    }

    private InetSocketAddress serve(String path, HttpHandler handler) throws IOException {
        HttpServer server = HttpServer.create(loopback(0), 512);
        server.createContext(path, handler);
        server.setExecutor(task -> {
            var unused = threads.start(Executors.callable(task));
        });
        server.start();
        started.push(() -> server.stop(0));
        return server.getAddress();
    }

    /** A backend delays its responses itself, so that its health checks pass. */
    private void link(String name, InetSocketAddress front, InetSocketAddress server) throws IOException {
        Link link = new Link(front, server, () -> !Backend.ALL.contains(name) && outages.has(name, Kind.SLOW), threads);
        started.push(link);
        outages.add(name, link);
    }

    private static InetSocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    @Override
    public void close() throws IOException {
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }
}
