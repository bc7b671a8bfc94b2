package io.millrace.proxy.net.tls;

import static io.millrace.proxy.testing.LargeConfigs.pools;
import static io.millrace.proxy.testing.LargeConfigs.repeat;
import static io.millrace.proxy.testing.LargeConfigs.routes;
import static io.millrace.proxy.testing.LargeConfigs.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.Millrace;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reloads and renewals in a process whose heap is almost full, as with many clients, a full cache or a large host. */
@Tag("soak")
@NullMarked
final class FullHeapTest {
    private static final String FILLED = "the heap is filled";
    private static final String MEASURING = "large work follows";
    private static final List<byte[]> BALLAST = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"reload", "switch", "lists", "renewal"})
    void onlyLargeWorkIsRefusedOrPausesTraffic(String work, @TempDir Path directory) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        try (ChildProcess child = new ChildProcess(
                Map.of("CLASSPATH", System.getProperty("java.class.path"), "MILLRACE_STATE_DIR", ""),
                java,
                "-Xmx256m",
                "-XX:+UseG1GC",
                "-XX:TieredStopAtLevel=1",
                "-Xlog:gc",
                FullHeapTest.class.getName(),
                work,
                directory.toString())) {
            assertThat(child.awaitExit(120)).as("%s", child.lines()).isZero();
            List<String> lines = child.lines();
            assertThat(lines.subList(lines.lastIndexOf(FILLED), lines.indexOf(MEASURING)))
                    .noneMatch(line -> line.contains("System.gc()"));
        }
    }

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[1]);
        X509Bundle first = Certificates.ecdsa("first.example");
        for (int each = 0; each < 100; each++) {
            Certificates.write(directory, "c" + each, first);
        }
        switch (arguments[0]) {
            case "reload" -> reload(directory);
            case "switch" -> switchBesideGarbage();
            case "lists" -> readLongLists();
            default -> renew(directory);
        }
    }

    private static void reload(Path directory) {
        try (Millrace node = Millrace.builder()
                .yaml(with(routes(400), listener(directory, 99, ""), ""))
                .start()) {
            fillHeap(85);
            node.reload(with(routes(401), listener(directory, 100, ""), pools("p", 100, 1, "tls: {},")));

            System.out.println(MEASURING);
            String large = with("", "", pools("p", 2000, 1, ""));
            assertThatThrownBy(() -> node.reload(large)).hasMessageContaining("beside what is in use now");
            BALLAST.clear();
            node.reload(large);
        }
    }

    /** What fits without garbage must also fit with it. */
    private static void switchBesideGarbage() {
        HeapRoom.enforce();
        fillHeap(73);
        int live = BALLAST.size();
        fillHeap(80);
        BALLAST.subList(live, BALLAST.size()).clear();
        System.out.println(MEASURING);
        HeapRoom.require(Runtime.getRuntime().maxMemory() / 20);
    }

    /** The file has few mappings, and its values need more than the heap has left. */
    private static void readLongLists() {
        String lists = with("", "", pools("p", 49, 1000, ""));
        HeapRoom.enforce();
        fillHeap(78);
        System.out.println(MEASURING);
        assertThat(ConfigReader.read("test.yaml", lists)).asString().contains("beside what is in use now");
    }

    private static void renew(Path directory) throws IOException {
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        String clientAuth = "client-auth: { mode: required, ca: \"" + ca + "\" },";
        var read =
                (ConfigReader.Valid) ConfigReader.read("test.yaml", with("", listener(directory, 100, clientAuth), ""));
        TlsConfig config =
                Objects.requireNonNull(read.config().listeners().getLast().tls());
        ServerTls tls = Objects.requireNonNull(
                ServerTls.loadOrNull(new ServerTls.Plan(config, List.of(), Provider.choose()), null, 0, new Loading()));
        try (CertificateWatch watch = new CertificateWatch()) {
            watch.watch(List.of(new FromFiles.OfListener(FromFiles.Owner.listener("secure"), tls)));
            // Only this thread looks at the files.
            synchronized (watch) {
                HeapRoom.enforce();
                fillHeap(85);
                requireRenewal(directory, "second.example", watch, tls);

                System.out.println(MEASURING);
                Files.writeString(ca, Files.readString(ca).repeat(2000));
                requireRenewal(directory, "third.example", watch, tls);
                assertThat(watch.failed().sum()).isEqualTo(1);

                BALLAST.clear();
                watch.look(NanoClock.now() + TimeUnit.MINUTES.toNanos(2), Instant.now());
                assertThat(watch.reread().sum()).isEqualTo(2);
            }
        }
    }

    private static void requireRenewal(Path directory, String name, CertificateWatch watch, ServerTls tls) {
        Certificates.write(directory, "c0", Certificates.ecdsa(name));
        watch.look(NanoClock.now(), Instant.now());
        watch.look(NanoClock.now(), Instant.now());
        assertThat(Chain.commonNameOrNull(tls.identities().getFirst().leaf())).isEqualTo(name);
    }

    private static String listener(Path directory, int certificates, String tlsKeys) {
        String files = repeat(
                certificates,
                each -> "{ certificate: \"%1$s.pem\", key: \"%1$s.key\" }, ".formatted(directory.resolve("c" + each)));
        return "  - { name: secure, protocol: https, bind: 127.0.0.1:0, pool: base, tls: { %s certificates: [ %s] } }\n"
                .formatted(tlsKeys, files);
    }

    private static void fillHeap(int percent) {
        Runtime runtime = Runtime.getRuntime();
        System.gc();
        long missingBytes = runtime.maxMemory() / 100 * percent - (runtime.totalMemory() - runtime.freeMemory());
        for (long kib = 0; kib < missingBytes >> 10; kib++) {
            BALLAST.add(new byte[1000]);
        }
        System.gc();
        System.out.println(FILLED);
    }
}
