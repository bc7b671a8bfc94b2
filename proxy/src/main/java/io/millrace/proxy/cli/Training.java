package io.millrace.proxy.cli;

import io.millrace.proxy.cli.warmup.FirstRequests;
import io.millrace.proxy.cli.warmup.WarmUp;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Transport;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A run that shows the JVM what a start and the first second of traffic need, for its archive of classes. {@code bin/millrace}
 * starts it, with the options that make the JVM write one; docs/internals/decisions/0014-quick-start.md says more.
 *
 * <p>Nothing else is shown, such as a look at the admin listener: Java 25 loads all that is in its archive at each start.
 */
public final class Training {

    private static final int EXCHANGES = 2_000;
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(6);

    /** What most nodes have. The path of the certificate is left open. */
    private static final String SITE = """
            node: { state-dir: off }
            admin: { bind: "127.0.0.1:0" }
            listeners:
              - name: secure
                bind: "127.0.0.1:0"
                protocol: https
                tls: { certificates: [ { certificate: "%s" } ] }
                access-log: { to: /dev/null }
                routes:
                  - { match: { host: a.invalid, path: /a/ }, pool: web, response-headers: { set: { A: b } } }
                  - { match: { host: a.invalid, path: / }, pool: web }
              - { name: plain, bind: "127.0.0.1:0", protocol: http, pool: web }
              - { name: relay, bind: "127.0.0.1:0", protocol: tcp, pool: web }
            pools:
              - { name: web, health-check: { type: http }, endpoints: [ "127.0.0.1:1" ] }
            """;

    /** With further keys of the node and the port of the listener left open. */
    private static final String CONFIGURATION = """
            node: { state-dir: off%s }
            admin: { bind: "127.0.0.1:0" }
            listeners:
              - { name: web, bind: "127.0.0.1:%d", protocol: http, pool: web }
            pools:
              - name: web
                zones:
                  - { name: here, role: primary, endpoints: [ "127.0.0.1:1" ] }
            """;

    /** What a member of a cluster has besides. */
    private static final String MEMBER = """
                affinity: { table: { on: source } }
            cluster:
              bind: "127.0.0.1:%d"
              peers: [ "127.0.0.1:%d" ]
              tls: { certificate: "%s", key: "%s", ca: "%s" }
            """;

    /** {@code bin/millrace} deletes such files when a training did not come to its end. */
    private static final String PREFIX = "millrace-training";

    private Training() {}

    /** The process; with any argument it also shows a warm-up and a cluster. Errors: leaves with 1 when nothing could be shown. */
    public static void main(String[] args) throws InterruptedException {
        Main.prepareProcess();
        Logger log = LoggerFactory.getLogger(Training.class);
        log.info("{}; {}", Main.isPlainRun(args), Versions.lines());
        try {
            train(args.length > 0);
        } catch (IOException | UncheckedIOException failed) {
            System.err.println("millrace: no archive: " + failed.getMessage());
            System.exit(ExitCode.FAILED);
        }
        ProcessLog.flush();
        System.exit(ExitCode.FINE);
    }

    private static void train(boolean cluster) throws IOException, InterruptedException {
        Path certificate = Files.createTempFile(PREFIX, ".pem").toAbsolutePath();
        try {
            writeCertificate(certificate);
            String site = SITE.formatted(certificate);
            if (cluster) {
                recordProfiles(site);
                runTwoOfACluster(certificate);
            }
            LogSetup.silently(() -> new FirstRequests(Transport.AUTO, true, EXCHANGES, LIMIT_NANOS).run(0));
            run(site, orders -> orders.askStop(NanoClock.now()));
        } finally {
            Files.delete(certificate);
        }
    }

    /** The JVM keeps the profiles of the methods that it compiles, so this is a whole warm-up. */
    private static void recordProfiles(String site) {
        Config config = ((ConfigReader.Valid) ConfigReader.read("training", site)).config();
        try (WarmUp warmUp = new WarmUp(config, true, new CompletableFuture<>())) {
            warmUp.train(config);
        }
    }

    /** The very steps of {@code run FILE}: whatever else a start does, it reads and links by itself, each time. */
    private static void run(String configuration, Consumer<Orders> started) throws IOException, InterruptedException {
        Path file = Files.createTempFile(PREFIX, ".yaml");
        try {
            Files.writeString(file, configuration);
            Map<String, String> environment =
                    Map.of("MILLRACE_RUNTIME_DIR", file.getParent().toString());
            if (Foreground.run(file, List.of(), environment, new PrintWriter(System.err, true), started)
                    != ExitCode.FINE) {
                throw new IOException("the node did not run");
            }
        } finally {
            Files.delete(file);
        }
    }

    /* The second one joins the first one, and then both stop. */
    private static void runTwoOfACluster(Path certificate) throws IOException, InterruptedException {
        int first = freePort();
        run(member(first, first, certificate), orders -> {
            joinAndLeave(first, certificate);
            orders.askStop(NanoClock.now());
        });
    }

    private static int freePort() throws IOException {
        try (ServerSocket any = new ServerSocket(0)) {
            return any.getLocalPort();
        }
    }

    /** Chooses its port only now, because the first node's listeners could take one that was chosen earlier. */
    private static void joinAndLeave(int peer, Path certificate) {
        try {
            run(member(freePort(), peer, certificate), orders -> orders.askStop(NanoClock.now()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String member(int port, int peer, Path certificate) {
        return CONFIGURATION.formatted(", warm-up: off, name: \"" + port + "\"", 0)
                + MEMBER.formatted(port, peer, certificate, certificate, certificate);
    }

    private static void writeCertificate(Path pem) throws IOException {
        try {
            Files.writeString(pem, SelfSigned.of(PREFIX).pem());
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }
}
