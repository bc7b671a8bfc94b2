package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The tarball with a Java runtime, in a minimal Debian root that has no Java. */
@Tag("packages")
@Timeout(900)
final class BundledJavaIT {
    private static final String NODE = """
            node: { name: %1$s, workers: 1 }
            admin: { bind: "127.0.0.1:%2$d" }
            cluster:
              bind: "127.0.0.1:%4$d"
              peers: [ "127.0.0.1:%5$d" ]
              tls: { certificate: %6$s, key: %7$s, ca: %8$s }
            listeners:
              - { name: web, bind: "127.0.0.1:%3$d", protocol: https, pool: app, tls: { certificates: [ { certificate: %6$s, key: %7$s } ] } }
            pools: [ { name: app, endpoints: [ "%9$s" ], affinity: { table: { on: source } } } ]
            """;

    @TempDir
    private Path directory;

    private DebianRoot root;
    private Shell machine;

    private record Ports(int admin, int web, int cluster) {
        static Ports free() throws IOException {
            return new Ports(FreePorts.next(), FreePorts.next(), FreePorts.next());
        }
    }

    /** Why not JUnit's clean-up: it logs a warning for each of the thousands of absolute symbolic links. */
    @AfterEach
    void deleteRoot() throws Exception {
        Shell.HOST.run("rm -rf --one-file-system \"${1:?}\"/*", directory);
    }

    @Test
    void servesTlsInAClusterAndUpgradesAfterItsOwnFilesAreGone() throws Exception {
        Packages.assumeTestable();
        root = DebianRoot.bootstrap(directory.resolve("root"));
        machine = root.readOnlyShell(Shell.HOST, "/tmp");
        install();
        Ports first = Ports.free();
        Ports second = Ports.free();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                ChildProcess a = start("a", "old", first, first, backend);
                ChildProcess b = start("b", "new", second, first, backend)) {
            assertServesInACluster(first, second);
            Packages.assertUsesClassArchive(a.pid(), "/opt/old/lib/archives");
            Packages.assertUsesClassArchive(b.pid(), "/opt/new/lib/archives");

            // Whatever the old process loads only for an upgrade must come from files that it has open.
            Shell.HOST.run("rm -r \"$1\"", root.file("/opt/old"));
            long successor =
                    UpgradeOutput.successorOf(a.pid(), machine.run("/opt/new/bin/millrace upgrade /tmp/a.yaml"));
            ProcessHandle process = ProcessHandle.of(successor).orElseThrow();
            try {
                assertThat(a.awaitExit()).isZero();
                assertThat(Files.readSymbolicLink(Path.of("/proc/" + successor + "/exe"))
                                .toString())
                        .endsWith("/opt/new/runtime/bin/java");
                assertServesInACluster(first, second);
                assertThat(root.file("/tmp/a.log")).content().doesNotContain("ERROR", "Exception", "NoClassDefFound");
            } finally {
                process.destroyForcibly();
            }
        }
    }

    private void install() throws Exception {
        assertThat(root.shell().run("find / -xdev -name java -type f -o -name libjvm.so"))
                .isEmpty();
        String bundle = Shell.HOST.run(
                "\"$1/packaging/bundle-java\" \"$2\" \"$3\" | tail -n 1",
                Packages.CHECKOUT,
                Packages.TARBALL,
                System.getProperty("java.home"));
        for (String home : List.of("/opt/old", "/opt/new")) {
            Shell.HOST.run("mkdir \"$2\"; tar -xf \"$1\" --strip-components=1 -C \"$2\"", bundle, root.file(home));
            root.shell().run("\"$1/bin/millrace\" archive", home);
        }
        assertThat(machine.run("/opt/new/bin/millrace version").lines()).containsExactlyElementsOf(Versions.lines());
    }

    private ChildProcess start(String name, String home, Ports own, Ports seed, RecordingBackend backend)
            throws Exception {
        Path files = root.file("/tmp");
        Certificates.PemFiles pem = Certificates.write(
                files,
                name,
                Certificates.serverBuilder(Algorithm.ecp256, name)
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        Path ca = Certificates.writeAuthority(files, "ca", Certificates.authority());
        root.write(
                "/tmp/" + name + ".yaml",
                NODE.formatted(
                        name,
                        own.admin(),
                        own.web(),
                        own.cluster(),
                        seed.cluster(),
                        pem.chain().getFileName(),
                        pem.key().getFileName(),
                        ca.getFileName(),
                        backend.address()));
        return machine.start("exec \"/opt/$1/bin/millrace\" run \"/tmp/$2.yaml\" >\"/tmp/$2.log\" 2>&1", home, name);
    }

    private void assertServesInACluster(Ports... nodes) throws Exception {
        for (Ports node : nodes) {
            Shell.Result joined = Shell.HOST.attempt("""
                    timeout 90 sh -c "until curl -s --noproxy '*' 127.0.0.1:$1/metrics | grep -q '^millrace_cluster_peers_ready 1'; do sleep 0.2; done"
                    curl -sSfk --noproxy '*' -m 60 --retry 30 --retry-delay 1 --retry-connrefused -w ' HTTP/%{http_version}' "https://127.0.0.1:$2/"
                    """, node.admin(), node.web());
            assertThat(joined.output()).as(machine.run("cat /tmp/*.log")).endsWith("hello HTTP/2");
            assertThat(machine.run("/opt/new/bin/millrace ctl pools --address \"127.0.0.1:$1\"", node.admin()))
                    .contains("app");
        }
    }
}
