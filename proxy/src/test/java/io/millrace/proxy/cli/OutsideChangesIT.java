package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files change under a running process. */
final class OutsideChangesIT {
    private static final List<String> SMALL_HEAP =
            List.of("-Xmx64m", "-XX:+UseParallelGC", "-XX:+ExitOnOutOfMemoryError");

    @TempDir
    private Path directory;

    private String config(String text) throws IOException {
        return Files.writeString(directory.resolve("lb.yaml"), text.replace("DIR", directory.toString()))
                .toString();
    }

    private static void awaitLine(MillraceProcess millrace, String part) throws InterruptedException {
        millrace.awaitLine(line -> line.contains(part));
    }

    private Path script(Path file, String command) throws IOException {
        Files.deleteIfExists(file);
        Files.writeString(file, "#!/bin/sh\n" + command + "\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    @Tag("lab")
    void checksAndAlarmsKeepRunningAfterJavaIsUpdated() throws Exception {
        assumeTrue(Runtime.version().feature() <= 26, "needs VFORK");
        Path java = copyOfJava();
        Path healthy = Files.createFile(directory.resolve("healthy"));
        String file = config("""
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: web } ]
                pools:
                  - name: web
                    endpoints: [ "127.0.0.1:9" ]
                    health-check: { type: command, command: [ /usr/bin/test, -e, "DIR/healthy" ], interval: 100ms, timeout: 30s, fall: 1 }
                alarms: [ { name: touch, on: endpoint-down, command: [ /usr/bin/touch, "DIR/alarmed" ], timeout: 1m } ]
                """);
        try (MillraceProcess millrace = new MillraceProcess(java, List.of(), List.of(), "run", file)) {
            awaitLine(millrace, "ENDPOINT_UP");
            // This is how the helper of another version responds.
            script(java.resolve("lib/jspawnhelper"), "exit 1");
            Files.delete(healthy);

            awaitLine(millrace, "ENDPOINT_DOWN");
            Await.until(Duration.ofSeconds(60), () -> "the alarm", () -> Files.exists(directory.resolve("alarmed")));
        }
    }

    /** JUnit would log a warning for each link. */
    @AfterEach
    void deleteLinks() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path link : files.filter(Files::isSymbolicLink).toList()) {
                Files.delete(link);
            }
        }
    }

    /** Links to this Java's files, with real copies of the two from which a JVM derives its home. */
    private Path copyOfJava() throws IOException {
        Path home = Path.of(System.getProperty("java.home"));
        Path copy = directory.resolve("java");
        for (String name : List.of("", "bin", "lib", "lib/server")) {
            Path target = copy.resolve(name);
            Files.deleteIfExists(target);
            Files.createDirectory(target);
            try (Stream<Path> files = Files.list(home.resolve(name))) {
                for (Path file : files.toList()) {
                    Path link = target.resolve(file.getFileName());
                    if (Stream.of("java", "libjli.so", "libjvm.so").anyMatch(file::endsWith)) {
                        Files.copy(file, link, StandardCopyOption.COPY_ATTRIBUTES);
                    } else {
                        Files.createSymbolicLink(link, file);
                    }
                }
            }
        }
        return copy;
    }

    @Test
    @Tag("soak")
    void aCheckWhoseProgramIsGoneIsAProblemUntilItIsBack() throws Exception {
        Path program = script(directory.resolve("check"), "exit 0");
        String admin = "127.0.0.1:" + FreePorts.next();
        String file = config("""
                admin: { bind: "%s" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: web } ]
                pools: [ { name: web, endpoints: [ "127.0.0.1:9" ], health-check: { type: command, command: [ "DIR/check" ] } } ]
                """.formatted(admin));
        try (MillraceProcess millrace = new MillraceProcess("run", file)) {
            awaitLine(millrace, "ENDPOINT_UP");
            Files.delete(program);
            awaitLine(millrace, "CHECK_BLOCKED");
            assertThat(status(admin)).containsPattern("pool web cannot be checked.*No such file");

            script(program, "exit 0");
            awaitLine(millrace, "CHECK_RESUMED");
            assertThat(status(admin)).doesNotContain("cannot be checked");
        }
    }

    private static String status(String admin) {
        StringWriter output = new StringWriter();
        Commands.execute(
                new PrintWriter(output, true), new PrintWriter(output, true), "ctl", "status", "--address", admin);
        return output.toString();
    }

    @Test
    @Tag("soak")
    void aGeoipFileIsRefusedIfItOrItsRangesDoNotFitIntoTheHeap() throws Exception {
        writeGeoip(1, 0);
        String file = config("""
                gtm:
                  bind: "127.0.0.1:0"
                  geoip: geo.mmdb
                  domains: [ { name: gtm.example, name-servers: [ ns.example ] } ]
                  address-pools: [ { name: a, addresses: [ 192.0.2.1 ] } ]
                  services:
                    - name: www.gtm.example
                      policies: [ { name: de, from: [ "country:DE" ], default: [ a ] }, { default: [ a ] } ]
                """);
        try (MillraceProcess millrace = new MillraceProcess(SMALL_HEAP, "run", file)) {
            awaitLine(millrace, "traffic manager on");
            List<String> events = new ArrayList<>();
            for (int bits = 15; bits <= 21; bits++) {
                writeGeoip(bits, 0);
                String sequence = " seq=" + (bits - 14) + " ";
                events.add(millrace.awaitLine(line -> line.contains(sequence)));
            }
            assertThat(events.get(0)).contains("GEOIP_RELOADED");
            assertThat(events.get(events.size() - 1)).contains("GEOIP_FAILED", "does not fit into the heap");

            writeGeoip(1, 0);
            awaitLine(millrace, "GEOIP_RELOADED seq=" + (events.size() + 1));

            writeGeoip(1, 70_000_000);
            assertThat(millrace.awaitLine(line -> line.contains(" seq=" + (events.size() + 2) + " ")))
                    .contains("GEOIP_FAILED", "does not fit into the heap");
            assertThat(millrace.running()).isTrue();
        }
    }

    /** Replaces the database with one in which 2^{@code bits} long IPv6 prefixes alternate between two countries. */
    private void writeGeoip(int bits, int paddingBytes) throws IOException {
        int trunk = 100;
        int branches = (1 << bits) - 1;
        int nodes = trunk + branches;
        String germany = "\341\114country_code\102DE";
        String brazil = "\341\114country_code\102BR";
        ByteBuffer file = ByteBuffer.allocate(8 * nodes + 200 + paddingBytes);
        for (int node = 1; node <= trunk; node++) {
            file.putInt(nodes).putInt(node);
        }
        for (int left = 1; left < 2 * branches; left += 2) {
            file.putInt(left < branches ? trunk + left : nodes + 16);
            file.putInt(left < branches ? trunk + left + 1 : nodes + 16 + germany.length());
        }
        file.put(new byte[16]).put((germany + brazil).getBytes(ISO_8859_1));
        file.position(file.limit() - 120)
                .put(("\253\315\357MaxMind.com\345\113record_size\241\40\112ip_version\241\6"
                                + "\133binary_format_major_version\241\2\133binary_format_minor_version\240"
                                + "\112node_count\304")
                        .getBytes(ISO_8859_1))
                .putInt(nodes);
        Path next = Files.write(directory.resolve("next.mmdb"), file.array());
        Files.move(next, directory.resolve("geo.mmdb"), StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    @Tag("soak")
    void hugeUserAndCertificateFilesAreRefused() throws Exception {
        Path users = Files.writeString(directory.resolve("users"), "");
        Certificates.PemFiles pem = Certificates.write(directory, "site", Certificates.ecdsa("site.test"));
        String file = config("""
                listeners:
                  - name: web
                    bind: "127.0.0.1:0"
                    protocol: https
                    tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                    auth: { basic: { users-file: users } }
                    routes: [ { respond: { status: 200 } } ]
                """.formatted(pem.chain(), pem.key()));
        try (MillraceProcess millrace = new MillraceProcess(SMALL_HEAP, "run", file)) {
            awaitLine(millrace, "listener web");
            Files.writeString(pem.chain(), "a\n".repeat(15_000_000));
            awaitLine(millrace, "it is too large");

            Files.writeString(users, "a\n".repeat(2_000_000));
            millrace.signal("HUP");
            awaitLine(millrace, "users: too large");
            assertThat(millrace.running()).isTrue();
        }
    }
}
