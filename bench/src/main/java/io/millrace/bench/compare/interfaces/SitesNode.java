package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.Fleet;
import io.millrace.bench.compare.fixture.ServerCertificate;
import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;

/** A node with the sites of the many-sites study, and their backend. The ports are fixed, as the network is the run's own. */
@NullMarked
final class SitesNode implements AutoCloseable {
    static final String ADMIN = "http://127.0.0.1:9900";
    static final int PATIENCE_SECONDS = 300;
    static final String POOL = "site0";
    static final String ZONE = "default";
    static final String ENDPOINT = "127.1.0.1:8001";
    static final String DRILL_PLAN =
            "fail: [ { pool: %s, endpoint: '%s' } ]\nduration: 10s\n".formatted(POOL, ENDPOINT);

    private static final Duration IDLE = Duration.ofSeconds(7);

    private final Path program;
    private final Path work;
    private final Fleet fleet;
    private final Path configuration;
    private final HttpClient http = newClient();
    private final List<Process> started = new ArrayList<>();
    private long pid;
    private int edits;

    /** Writes the files, starts the backend, and builds a missing class archive. */
    SitesNode(Path templates, Path program, Path work, int sites) throws IOException, InterruptedException {
        this.program = program;
        this.work = work;
        fleet = new Fleet(sites);
        if (!Files.exists(file("sites-" + sites))) {
            ServerCertificate.writeEach(file("sites-" + sites), fleet.hosts());
        }
        Map<String, String> values = Map.of(
                "WORK", work.toString(),
                "SIZE", Integer.toString(sites),
                "NAME", "fleet",
                "NODE", "",
                "SITES", "8443",
                "BACKEND", "8001");
        configuration =
                Template.fill(templates.resolve("sites-millrace.yaml"), values, fleet.words(), file("millrace.yaml"));
        Files.writeString(configuration, "admin: { bind: 127.0.0.1:9900 }\n", StandardOpenOption.APPEND);
        Path backend = Template.fill(templates.resolve("fleet.conf"), values, fleet.words(), file("fleet.conf"));
        launch("http://127.0.0.1:8001/", "fleet.log", "nginx", "-c", backend.toString());
        String archive = "MILLRACE_ARCHIVE=" + System.getenv().getOrDefault("MILLRACE_ARCHIVE", "now");
        Commands.output(PATIENCE_SECONDS, List.of("env", archive, program.toString(), "version"));
    }

    private static HttpClient newClient() {
        try {
            SSLContext tls = SSLContext.getInstance("TLS");
            tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .sslContext(tls)
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a TLS client", e);
        }
    }

    Path program() {
        return program;
    }

    Path configuration() {
        return configuration;
    }

    int sites() {
        return fleet.size();
    }

    Path file(String name) {
        return work.resolve(name);
    }

    HttpClient http() {
        return http;
    }

    /** Returns the milliseconds until the node is ready. */
    double start() throws IOException, InterruptedException {
        long beganNanos = System.nanoTime();
        pid = launch(ADMIN + "/ready", "millrace.log", program.toString(), "run", configuration.toString());
        return (System.nanoTime() - beganNanos) / 1e6;
    }

    /** Starts a server that ends with this node, and returns its process ID once {@code url} responds with 200. */
    long launch(String url, String log, String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(file(log).toFile())
                .start();
        started.add(process);
        long endNanos = System.nanoTime() + Duration.ofSeconds(PATIENCE_SECONDS).toNanos();
        while (!responds(HttpRequest.newBuilder(URI.create(url)))) {
            if (process.waitFor(Duration.ofMillis(20)) || System.nanoTime() - endNanos > 0) {
                throw new CannotCompare(command[0] + " does not respond:\n" + Files.readString(file(log)));
            }
        }
        return process.pid();
    }

    private boolean responds(HttpRequest.Builder request) throws InterruptedException {
        try {
            HttpRequest limited =
                    request.timeout(Duration.ofSeconds(PATIENCE_SECONDS)).build();
            return http.send(limited, BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    /** Gives each site latencies and histograms, over one connection. */
    void requestEachSite() throws InterruptedException {
        for (String host : fleet.hosts()) {
            if (!responds(HttpRequest.newBuilder(URI.create("https://127.0.0.1:8443/"))
                    .header("Host", host))) {
                throw new CannotCompare(host + " is not served");
            }
        }
    }

    /** Changes the path of one route in the file. */
    void editOneLine() throws IOException {
        String text = Files.readString(configuration);
        Files.writeString(configuration, text.replaceFirst("/images\\d*/", "/images" + ++edits + "/"));
    }

    double residentMebibytes() {
        return Proc.residentBytes(pid) / 1048576.0;
    }

    double idleMebibytes() throws InterruptedException {
        // A node with a client is not idle.
        http.shutdownNow();
        Thread.sleep(IDLE);
        return residentMebibytes();
    }

    @Override
    public void close() {
        http.shutdownNow();
        for (Process process : started) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly().onExit().join();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
