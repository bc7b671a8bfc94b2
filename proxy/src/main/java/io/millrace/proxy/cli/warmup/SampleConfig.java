package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The configuration of the sample node for a {@link Shape}, with the temporary files and origin servers that it names. */
@NullMarked
final class SampleConfig implements AutoCloseable {

    private final Shape shape;
    private final Backends backends;
    private final SelfSigned certificate = SelfSigned.of(Request.HOST);
    private final Path directory = SampleDirectory.create(Path.of(System.getProperty("java.io.tmpdir")));
    private final Map<List<String>, Node> origins = new HashMap<>();

    SampleConfig(Shape shape, Backends backends) throws IOException, GeneralSecurityException {
        this.shape = shape;
        this.backends = backends;
    }

    SelfSigned certificate() {
        return certificate;
    }

    Path certificateFile() {
        return directory.resolve("sample.pem");
    }

    /** A node with one listener, named "sample". Route N serves the paths below {@code /N}. */
    Config config(Shape.Listener listener) throws IOException, NodeStartException {
        if (!Files.exists(certificateFile())) {
            Files.writeString(certificateFile(), certificate.pem());
            Files.writeString(
                    Files.createDirectory(directory.resolve("www")).resolve("index.html"), "sample ".repeat(300));
        }
        boolean http = listener.protocol().speaksHttp();
        List<String> settings = new ArrayList<>(listener.settings());
        List<String> routes = new ArrayList<>();
        List<String> pools = new ArrayList<>();
        // Without a path, clients cannot choose among the routes.
        for (Shape.Route route : http ? listener.routes() : listener.routes().subList(0, 1)) {
            List<String> own = new ArrayList<>(route.policies());
            if (route.pool() != null) {
                own.add("pool: p" + pools.size());
                pools.add(pool("p" + pools.size(), route.pool(), listener.protocol()));
            }
            if (listener.routed()) {
                String match =
                        http ? mapping("path: /" + routes.size(), route.match()) : "{ host: " + Request.HOST + " }";
                routes.add(mapping("match: " + match, own));
            } else {
                settings.addAll(own);
            }
        }
        if (listener.routed()) {
            if (http) {
                // Most sites have a route for all other paths, which the route table finds in its own way.
                routes.add("{ match: "
                        + mapping("path: /", listener.routes().get(0).match()) + ", pool: sample }");
            }
            settings.add("routes: " + routes);
        }
        boolean passthrough = listener.protocol() == Protocol.TLS_PASSTHROUGH;
        return read(settings, pools, passthrough ? origin(List.of(Shape.HTTPS)) : backends.backupPort());
    }

    private String pool(String name, Shape.Pool pool, Protocol protocol) throws IOException, NodeStartException {
        String endpoints;
        if (protocol == Protocol.UDP) {
            endpoints = endpoints(List.of(backends.udpPort()));
        } else if (pool.origin().isEmpty()) {
            endpoints = "zones: [ { name: a, %s }, { name: b, role: backup, %s } ]"
                    .formatted(endpoints(backends.primaryPorts()), endpoints(List.of(backends.backupPort())));
        } else {
            endpoints = endpoints(List.of(origin(pool.origin()), backends.refusingPort()));
        }
        return mapping(
                "name: " + name + ", failover: { hold-down: 0s, ramp-step: 50%, ramp-interval: 100ms }, " + endpoints,
                pool.settings());
    }

    /** The port of a node that speaks TLS, HTTP/2 or the PROXY protocol in front of the plain backend. */
    private int origin(List<String> settings) throws IOException, NodeStartException {
        Node origin = origins.get(settings);
        if (origin == null) {
            List<String> all =
                    Stream.concat(settings.stream(), Stream.of("pool: sample")).toList();
            origin = Node.start(read(all, List.of(), backends.backupPort()));
            origins.put(settings, origin);
        }
        return origin.addresses("sample").get(0).getPort();
    }

    private Config read(List<String> listener, List<String> pools, int samplePort) throws IOException {
        String text = """
                node: { name: sample, workers: 1, state-dir: off, transport: %s, batch-events: %s }
                cache: { size: 1MiB }
                buffering: { directory: www, quota: 1MiB }
                listeners: [ %s ]
                pools: [ { name: sample, %s }, { name: second, %<s }, %s ]
                """.formatted(
                        shape.node().transport().name().toLowerCase(Locale.ROOT),
                        shape.node().batchEvents(),
                        mapping("name: sample, bind: '127.0.0.1:0'", listener),
                        endpoints(List.of(samplePort)),
                        String.join(", ", pools));
        ConfigReader.Result result =
                ConfigReader.read(directory.resolve("sample.yaml").toString(), text);
        if (result instanceof ConfigReader.Invalid invalid) {
            throw new IOException("the sample configuration is invalid: " + invalid.problems());
        }
        return ((ConfigReader.Valid) result).config();
    }

    /** The Authorization header that the route's sample policies admit. */
    String authorization(Shape.Route route) throws GeneralSecurityException {
        if (route.policies().stream().anyMatch(policy -> policy.startsWith("auth: { basic"))) {
            return "Basic " + Base64.getEncoder().encodeToString("sample:sample".getBytes(US_ASCII));
        }
        Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
        String claims =
                "{\"iss\":\"sample\",\"aud\":\"sample\",\"exp\":7000000000,\"sub\":\"" + "s".repeat(300) + "\"}";
        String content = base64.encodeToString("{\"alg\":\"ES256\"}".getBytes(US_ASCII)) + "."
                + base64.encodeToString(claims.getBytes(US_ASCII));
        Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
        signature.initSign(certificate.key());
        signature.update(content.getBytes(US_ASCII));
        return "Bearer " + content + "." + base64.encodeToString(signature.sign());
    }

    private static String mapping(String first, List<String> entries) {
        return Stream.concat(Stream.of(first), entries.stream()).collect(Collectors.joining(", ", "{ ", " }"));
    }

    private static String endpoints(List<Integer> ports) {
        return "endpoints: "
                + ports.stream().map(port -> "'127.0.0.1:" + port + "'").toList();
    }

    @Override
    public void close() throws IOException {
        origins.values().forEach(origin -> origin.stop(Duration.ZERO));
        SampleDirectory.delete(directory);
    }
}
