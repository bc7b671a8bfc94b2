package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The .deb and the Containerfile, each in its own copy of a fresh Debian root. */
@Tag("packages")
final class DebianPackagesIT {
    private static final String CONFIG = "/etc/millrace/millrace.yaml";
    private static final String ENABLED = "/etc/systemd/system/multi-user.target.wants/millrace.service";
    private static final String NOTIFY = "/run/notify";

    @TempDir
    private static Path directory;

    private static DebianRoot fresh;

    @BeforeAll
    static void bootstrap() throws Exception {
        Packages.assumeTestable();
        fresh = DebianRoot.bootstrap(directory.resolve("fresh"));
    }

    /** Why not JUnit's clean-up: it logs a warning for each of the thousands of absolute symbolic links. */
    @AfterAll
    static void deleteRoots() throws Exception {
        Shell.HOST.run("rm -rf --one-file-system \"${1:?}\"/*", directory);
    }

    @Test
    void lintianReportsNoError() throws Exception {
        assertThat(Shell.HOST.run("lintian --allow-root --fail-on error \"$1\"", Packages.DEB))
                .doesNotContainPattern("(?m)^E: ");
    }

    @Test
    void theDebInstallsServesUpgradesAndIsPurged() throws Exception {
        DebianRoot root = fresh.copyTo(directory.resolve("deb"));
        install(root);
        serveTheDefaultConfiguration(root);
        int port = freePrivilegedPort();
        try (RecordingBackend first = RecordingBackend.start(BackendScript.ok("first"));
                RecordingBackend second = RecordingBackend.start(BackendScript.ok("second"))) {
            root.write(CONFIG, Packages.configuration(port, first));
            upgrade(root);
            assertThat(root.file(CONFIG)).hasContent(Packages.configuration(port, first));
            serveAndReload(root, port, second);
        }
        refuseAnOldJava(root);
        surviveAFailedClassArchive(root);
        keepALinkToAnUnmountedFile(root);
        removeAndPurge(root);
    }

    @Test
    void theContainerfileMakesANonRootImageThatRunsReadOnlyAndLeavesNoZombies() throws Exception {
        DebianRoot root = fresh.copyTo(directory.resolve("image"));
        ContainerImage image = ContainerImage.build(root, Packages.CHECKOUT);
        int port = FreePorts.next();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                NotifySocket readiness = notifySocket(root)) {
            root.write(CONFIG, """
                    listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: app } ]
                    pools: [ { name: app, endpoints: [ "%s" ], health-check: { type: tcp } } ]
                    alarms:
                      - { name: slow, on: endpoint-up, command: [ /bin/sh, -c, "(sleep 60 &); sleep 60 | cat" ], timeout: 2s, retries: 0 }
                    """.formatted(port, backend.address()));
            try (ChildProcess container = image.run(NOTIFY)) {
                assertThat(readiness.await(container::lines)).isEqualTo("READY=1");
                assertThat(Packages.get(port)).isEqualTo("hello");
                ProcessHandle init = ProcessHandle.of(container.pid())
                        .orElseThrow()
                        .children()
                        .findFirst()
                        .orElseThrow();
                container.awaitLine(line -> line.contains("alarm slow") && line.contains("timed out"));
                Await.until(
                        "no process is left of the pipeline",
                        () -> init.descendants().count() == 1);
                long node = init.children().findFirst().orElseThrow().pid();
                Packages.assertUnprivilegedWithNativeTransport(node);
                assertThat(root.file("/var/lib/millrace/lock")).exists();
                Packages.assertUsesClassArchive(node, "/lib/archives");
                assertThat(init.destroy()).isTrue();
                assertThat(container.awaitExit()).isZero();
            }
        }
    }

    private static void install(DebianRoot root) throws Exception {
        Files.copy(Packages.DEB, root.file("/tmp/millrace.deb"));
        root.shell().run("""
                apt-get update
                DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /tmp/millrace.deb logrotate
                """);
        assertThat(root.file(ENABLED)).isSymbolicLink();
        // Without dependencies: the root has no systemd and therefore none of its targets.
        assertThat(Shell.HOST.run(
                        "systemd-analyze verify --man=no --recursive-errors=no --root=\"$1\" millrace.service",
                        root.directory()))
                .isEmpty();

        // From here on the maintainer scripts see a running systemd, whose commands are recorded.
        root.shell().run("""
                mkdir -p /run/systemd/system
                install -d -o millrace -m 0700 /run/millrace
                printf '#!/bin/sh\\necho "$*" >>/run/systemctl.log\\ncase $* in *MainPID*) echo 0 ;; *) echo enabled ;; esac\\n' >/usr/bin/systemctl
                chmod +x /usr/bin/systemctl
                """);
    }

    /** In a network namespace of its own, since the default ports may be taken on this machine. */
    private static void serveTheDefaultConfiguration(DebianRoot root) throws Exception {
        Shell ownNetwork = Shell.HOST.through("unshare", "--net", "sh", "-ec", "ip link set lo up; exec \"$@\"", "sh");
        try (NotifySocket systemd = notifySocket(root);
                ChildProcess service = new SystemdUnit(root).start(ownNetwork, NOTIFY)) {
            assertThat(systemd.await(service::lines)).isEqualTo("READY=1");
            Packages.assertUsesClassArchive(service.pid(), "/var/cache/millrace");
            Shell client = Shell.HOST.through("nsenter", "--net", "--target", Long.toString(service.pid()));
            assertThat(client.run("curl -sSi --noproxy '*' http://127.0.0.1:8080/"))
                    .startsWith("HTTP/1.1 50");
            assertThat(root.readOnlyShell(client).run("millrace ctl pools")).contains("app");
        }
        root.shell().run("logrotate --force /etc/logrotate.d/millrace");
        assertThat(root.file("/var/log/millrace/access.log.1")).content().contains("GET");
        assertThat(root.file("/run/systemctl.log")).content().contains("--signal=USR1 millrace.service");
    }

    /** Installs a later version whose sample differs, without a question. {@link SystemdUpgradeIT} upgrades a running service. */
    private static void upgrade(DebianRoot root) throws Exception {
        root.shell().run("""
                dpkg-deb --raw-extract /tmp/millrace.deb /tmp/next
                sed -i 's/^Version: .*/&+1/' /tmp/next/DEBIAN/control
                echo '# next version' >>/tmp/next/usr/share/millrace/millrace.yaml
                dpkg-deb -Znone --build /tmp/next /tmp/next.deb
                dpkg --install /tmp/next.deb
                """);
        assertThat(root.file("/run/systemctl.log")).content().doesNotContain("start", "stop");
    }

    private static void serveAndReload(DebianRoot root, int port, RecordingBackend second) throws Exception {
        SystemdUnit unit = new SystemdUnit(root);
        try (NotifySocket systemd = notifySocket(root);
                ChildProcess service = unit.start(Shell.HOST, NOTIFY)) {
            assertThat(systemd.await(service::lines)).isEqualTo("READY=1");
            assertThat(Packages.get(port)).isEqualTo("first");
            Packages.assertUnprivilegedWithNativeTransport(service.pid());
            Packages.assertUsesClassArchive(service.pid(), "/var/cache/millrace");

            root.write(CONFIG, Packages.configuration(port, second).replace("protocol", "protocl"));
            Shell.Result refused = unit.reload(service);
            assertThat(refused.exit()).isEqualTo(2);
            assertThat(refused.output()).contains("protocl");
            assertThat(Packages.get(port)).isEqualTo("first");

            root.write(CONFIG, Packages.configuration(port, second));
            assertThat(unit.reload(service).exit()).isZero();
            service.awaitLine(line -> line.contains("reloaded"));
            assertThat(Packages.get(port)).isEqualTo("second");

            service.signal("TERM");
            assertThat(systemd.await(service::lines)).startsWith("STOPPING=1\n");
            assertThat(service.awaitExit()).isZero();
        }
    }

    /** Both after a change of Java and when the package is configured again, which must not enable a disabled unit. */
    private static void surviveAFailedClassArchive(DebianRoot root) throws Exception {
        useFakeJava(root, "25.0.1");
        Files.delete(root.file(ENABLED));
        assertThat(root.shell().run("dpkg-trigger --by-package=dpkg /usr/lib/jvm; dpkg --triggers-only --pending"))
                .contains("/fake java", "cannot build the class archive");
        assertThat(root.shell().run("dpkg --install /tmp/next.deb")).contains("cannot build the class archive");
        assertThat(Files.isSymbolicLink(root.file(ENABLED))).isFalse();
    }

    private static void refuseAnOldJava(DebianRoot root) throws Exception {
        String installed =
                "dpkg-query -W -f '${Status} ${Version}' millrace; stat -c %i /usr/share/millrace/bin/millrace";
        String before = root.shell().run(installed);
        useFakeJava(root, "17.0.15");

        assertThat(root.shell().run("! dpkg --install /tmp/next.deb")).contains("(Java 17)", "needs Java 25");
        assertThat(root.shell().run(installed)).isEqualTo(before);
    }

    /** Gives the service a Java that can only print its version. */
    private static void useFakeJava(DebianRoot root, String version) throws Exception {
        root.write("/fake java", "#!/bin/sh\necho 'openjdk version \"%s\"' >&2\n".formatted(version));
        root.shell().run("chmod +x '/fake java'");
        root.write("/etc/default/millrace", "MILLRACE_JAVA=\"/fake java\"\n");
    }

    private static void keepALinkToAnUnmountedFile(DebianRoot root) throws Exception {
        root.shell().run("mv $1 /tmp/site.yaml; ln -s /mnt/site.yaml $1; dpkg --install /tmp/next.deb", CONFIG);
        assertThat(root.file(CONFIG)).isSymbolicLink();
        root.shell().run("mv /tmp/site.yaml $1", CONFIG);
    }

    private static void removeAndPurge(DebianRoot root) throws Exception {
        root.shell().run("dpkg --remove millrace");
        assertThat(root.file("/run/systemctl.log")).content().contains("stop millrace.service");
        assertThat(root.file("/usr/share/millrace")).doesNotExist();
        assertThat(root.file(CONFIG)).exists();
        assertThat(root.file("/var/log/millrace")).exists();

        root.shell().run("dpkg --purge millrace");
        assertThat(root.shell().run("find /etc /usr /var -name '*millrace*'")).isEmpty();
    }

    private static NotifySocket notifySocket(DebianRoot root) throws IOException {
        Path path = root.file(NOTIFY);
        Files.deleteIfExists(path);
        NotifySocket socket = new NotifySocket(path.toString());
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-rw-rw-"));
        return socket;
    }

    private static int freePrivilegedPort() throws IOException {
        for (int port = 1023; ; port--) {
            try (ServerSocket free = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return free.getLocalPort();
            } catch (BindException taken) {
                if (port == 900) {
                    throw taken;
                }
            }
        }
    }
}
