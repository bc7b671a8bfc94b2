package io.millrace.proxy.lab.http3;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.zip.CRC32;

/**
 * A node process with four workers that serves {@code site.test} over HTTP/3, and its backend.
 *
 * <p>The backend sends {@link #LARGE} at {@code /large}, {@link #MEDIUM} at {@code /medium}, and the {@link #digest} of
 * the request body at {@code /upload}. {@code /held} is {@code /medium} with a pause until {@link #release}.
 */
final class Http3Site implements AutoCloseable {
    static final String HOST = "site.test";

    /** Beyond the initial flow control windows of both clients. */
    static final byte[] LARGE = new byte[20 << 20];

    static {
        new Random(1).nextBytes(LARGE);
    }

    static final byte[] MEDIUM = Arrays.copyOf(LARGE, 2 << 20);
    static final int FIRST_PART_BYTES = 100_000;

    private static final String PAGE = """
            <!doctype html><link rel="icon" href="data:,"><script>
            const post = body => fetch('upload', { method: 'POST', body }).then(response => response.text())
            fetch('medium').then(response => response.arrayBuffer()).then(post).then(digest => window.digest = digest)
            </script>
            """;

    private static final String CONFIG = """
            node: { workers: 4, shutdown-grace: 5m }
            listeners:
              - name: web
                bind: "%s:%d"
                protocol: https
                http3: on
                tls: { certificates: { certificate: site.pem, key: site.key } }
                routes:
                  - { match: { path: /version }, respond: { body: "%s" } }
                  - { pool: app }
            pools:
              - { name: app, endpoints: [ "127.0.0.1:%d" ] }
            """;

    private final X509Bundle certificate = Certificates.ecdsa(HOST);
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final ExecutorService handlers = Executors.newCachedThreadPool();
    private final int port = ReservedPort.next();
    private final Path directory;
    private final String bindAddress;
    private final Path ca;
    private final HttpServer backend;
    private final MillraceProgram node;
    private final List<ProcessHandle> successors = new ArrayList<>();

    Http3Site(Path directory, String bindAddress) throws IOException {
        this.directory = directory;
        this.bindAddress = bindAddress;
        Certificates.write(directory, "site", certificate);
        ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        backend = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        backend.setExecutor(handlers);
        backend.createContext("/", this::respond);
        backend.start();
        node = new MillraceProgram(file(), config("1"), Map.of("MILLRACE_RUNTIME_DIR", runtimeDirectory()));
    }

    private String config(String version) {
        return CONFIG.formatted(bindAddress, port, version, backend.getAddress().getPort());
    }

    private Path file() {
        return directory.resolve("lb.yaml");
    }

    private String runtimeDirectory() {
        return directory.resolve("run").toString();
    }

    private void respond(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        byte[] body = switch (path) {
            case "/large" -> LARGE;
            case "/medium", "/held" -> MEDIUM;
            case "/upload" -> digest(exchange.getRequestBody().readAllBytes()).getBytes(US_ASCII);
            default -> PAGE.getBytes(US_ASCII);
        };
        exchange.getResponseHeaders().set("Content-Type", path.equals("/") ? "text/html" : "application/octet-stream");
        boolean held = path.equals("/held");
        // A length of 0 selects chunked encoding.
        exchange.sendResponseHeaders(200, held ? 0 : body.length);
        try (OutputStream out = exchange.getResponseBody()) {
            int first = held ? FIRST_PART_BYTES : body.length;
            out.write(body, 0, first);
            if (held) {
                out.flush();
                released.join();
                out.write(body, first, body.length - first);
            }
        }
    }

    static String digest(byte[] bytes) {
        CRC32 sum = new CRC32();
        sum.update(bytes);
        return bytes.length + " bytes with checksum " + sum.getValue();
    }

    X509Bundle certificate() {
        return certificate;
    }

    ChildProcess process() {
        return node.process();
    }

    String url(String path) {
        return "https://" + HOST + ":" + port + path;
    }

    Http3Request request(Http3Program client, String path, String... options) throws IOException, URISyntaxException {
        return requestAt("127.0.0.1", client, path, options);
    }

    Http3Request requestAt(String address, Http3Program client, String path, String... options)
            throws IOException, URISyntaxException {
        Path downloads = Files.createTempDirectory(directory, "download");
        List<String> command = new ArrayList<>(client.command(ca));
        command.addAll(List.of(options));
        command.addAll(List.of("--download=" + downloads, address, Integer.toString(port), url(path)));
        return new Http3Request(
                new ChildProcess(Map.of(), command.toArray(String[]::new)), downloads.resolve(path.substring(1)));
    }

    /** Lets the responses of {@code /held} continue. */
    void release() {
        released.complete(null);
    }

    /** Reloads with another body for {@code /version}, which is "1" at first. */
    void reload(String version) throws IOException, InterruptedException {
        node.reload(config(version));
    }

    /** Reloads the successor of {@link #upgrade}, which logs to the old process's output, with {@code http3: off}. */
    void turnHttp3OffInSuccessor() throws IOException, InterruptedException {
        Files.writeString(file(), Files.readString(file()).replace("http3: on", "http3: off"));
        Shell.HOST.run("kill -HUP \"$1\"", successors.get(0).pid());
        process().awaitCount("configuration reloaded", 1);
    }

    boolean udpPortIsFree() {
        try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress(bindAddress, port))) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    /** Upgrades the node in place, with another body for {@code /version}. */
    void upgrade(String version) throws IOException, InterruptedException {
        Files.writeString(file(), config(version));
        String output = Shell.HOST
                .through(
                        "env",
                        "MILLRACE_JAVA=" + System.getProperty("java.home"),
                        "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START,
                        "MILLRACE_RUNTIME_DIR=" + runtimeDirectory())
                .run("\"$1\" upgrade \"$2\"", Packages.CHECKOUT.resolve("bin/millrace"), file());
        ProcessHandle.of(UpgradeOutput.successorOf(process().pid(), output)).ifPresent(successors::add);
    }

    @Override
    public void close() {
        release();
        successors.forEach(ProcessHandle::destroyForcibly);
        node.close();
        backend.stop(0);
        handlers.shutdownNow();
    }
}
