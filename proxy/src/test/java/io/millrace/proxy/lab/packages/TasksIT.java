package io.millrace.proxy.lab.packages;

import static io.millrace.proxy.lab.packages.TaskPages.CONFIG;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Versions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the pages in {@code docs/tasks} under a real systemd, and makes the usual mistakes on the way. */
@NullMarked
@Tag("packages")
@Timeout(1800)
final class TasksIT {
    private static final String BACKUP = "millrace-backup.tar.gz";
    private static final String INSTALL = "sudo /opt/millrace-" + Versions.ofMillrace() + "/service/install";
    private static final String CLUSTER = """
            node: { name: "lb-${N}", workers: 1, warm-up: off }
            cluster: { bind: "127.0.0.${N}:7946", peers: [ 127.0.0.1:7946, 127.0.0.2:7946 ] }
            """;

    @TempDir
    private static Path directory;

    private static DebianRoot prepared;

    private boolean tarball;
    private TaskPages pages;
    private ShopMachine machine;

    @BeforeAll
    static void prepare() throws Exception {
        Packages.assumeTestable();
        prepared = DebianRoot.bootstrap(directory.resolve("prepared"));
        // A booted machine has no route to a mirror. The package of 0.5.0 needs Debian's default Java.
        prepared.shell().run("""
                apt-get update
                DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends systemd sudo curl iproute2 \\
                    openjdk-25-jre-headless default-jre-headless adduser procps logrotate libdeflate0 \\
                    nginx libnginx-mod-http-echo
                apt-get clean
                """);
        ShopMachine.prepare(prepared);
    }

    /** Why not JUnit's clean-up: it logs a warning for each of the thousands of absolute symbolic links. */
    @AfterAll
    static void deleteRoots() throws Exception {
        Shell.HOST.run("rm -rf --one-file-system \"${1:?}\"/*", directory);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Debian package", "Tarball"})
    void everyPageWorksAsWritten(String format) throws Throwable {
        tarball = format.equals("Tarball");
        pages = new TaskPages(format);
        Path backup = directory.resolve(format + " " + BACKUP);

        onNewMachine(() -> {
            install();
            putASiteBehindIt();
            withoutAFailedRequest(() -> {
                addAndRemoveAServer();
                deploy();
                replaceTheCertificate();
            });
            blockAClient();
            failBack();
            backUp();
            Files.copy(machine.home().resolve(BACKUP), backup);
            remove();
        });
        onNewMachine(() -> {
            Files.copy(backup, machine.home().resolve(BACKUP));
            restoreAlone();
            restoreInACluster();
        });
        onNewMachine(this::upgradeAndGoBack);

        assertThat(pages.unread()).as("sections that were not followed").isEmpty();
    }

    private void install() throws Exception {
        if (tarball) {
            assertThat(machine.refused("tar -xf millrace-*.tar.gz; millrace-*/service/install"))
                    .contains("as root");
            assertThat(machine.refused("sudo millrace-*/service/install")).contains("unpack the tarball in /opt");
        }
        follow("INSTALL.md", "Install", "Check it");
        machine.run("systemctl is-active millrace; systemctl is-enabled millrace");
        if (tarball) {
            assertThat(machine.refused("sudo dpkg --install " + Packages.DEB.getFileName()))
                    .contains("a tarball's service is installed");
        }
    }

    private void putASiteBehindIt() throws Exception {
        follow("SITE.md", "Configure", "Check it");
        machine.run("cp $1 good.yaml; sed -i 's/:80\"/:8080\"/' $1", CONFIG);
        assertThat(machine.refused("sudo millrace ctl reload")).contains("the port is in use");
        machine.run("cp good.yaml $1", CONFIG);
        assertThat(machine.refused("millrace ctl reload")).contains("with sudo");
        machine.run("systemctl reload millrace; logrotate --force /etc/logrotate.d/millrace");
        assertThat(machine.run("cat /var/log/millrace/access.log.1")).contains("shop.example.com");
    }

    private void addAndRemoveAServer() throws Exception {
        machine.run("echo '      - 10.0.0.33:8080' >>$1", CONFIG);
        assertThat(machine.run("millrace ctl reload --preview")).contains("shop/10.0.0.33:8080: L4 unreachable");

        follow("ADD-SERVER.md", "Add a server", "Check it");
        awaitResponse("10.0.0.3 v1");
        follow("ADD-SERVER.md", "Remove a server");
        machine.run("systemctl stop shop@10.0.0.3");
    }

    private void deploy() throws Exception {
        machine.run("echo v2 >/srv/version");
        follow("DEPLOY.md", "Deploy", "Check it");
        awaitResponse("10.0.0.1 v2");
        awaitResponse("10.0.0.2 v2");
    }

    private void replaceTheCertificate() throws Exception {
        // The chain is in the wrong order.
        machine.run("cat issuer.pem renewed.pem >fullchain.pem; cat renewed.key >privkey.pem");
        follow("CERTIFICATE.md", "Replace the files");
        awaitCertificate("renewed");
        follow("CERTIFICATE.md", "Check it");

        machine.run("install -m 644 first.pem /etc/millrace/tls/shop.pem");
        assertThat(machine.run("millrace ctl reload")).contains("is not that of the certificate");
        machine.run("install -m 600 first.key /etc/millrace/tls/shop.key");
        assertThat(machine.run("millrace ctl reload")).contains("permission denied", "the user millrace");
        assertThat(machine.refused("sudo systemctl reload millrace")).contains("millrace.service");
        awaitCertificate("renewed");

        follow("CERTIFICATE.md", "If it fails");
        awaitCertificate("first");
    }

    private void blockAClient() throws Exception {
        try (ChildProcess scraper = machine.client("--http2")) {
            follow("BLOCK-CLIENT.md", "Find the client", "Ban it", "Check it");
            assertThat(scraper.awaitExit()).isNotZero();
        }
        try (ChildProcess scraper = machine.client("--http2")) {
            assertThat(scraper.awaitExit()).isNotZero();
            assertThat(scraper.count("v2")).isZero();
        }
        assertThat(machine.get()).endsWith("v2");

        follow("BLOCK-CLIENT.md", "Lift the ban");
        awaitResponse("v2");
    }

    private void failBack() throws Exception {
        follow("FAIL-BACK.md", "The pool");
        machine.run("systemctl stop shop@10.0.0.1 shop@10.0.0.2");
        awaitResponse("10.0.1.1");
        assertThat(machine.refused("sudo millrace ctl failback shop")).contains("no healthy endpoint");
        machine.run("systemctl start shop@10.0.0.1 shop@10.0.0.2");

        follow("FAIL-BACK.md", "Return the traffic", "Check it");
        assertThat(machine.get()).startsWith("10.0.0.");
        follow("FAIL-BACK.md", "If it fails");
        assertThat(machine.get()).startsWith("10.0.1.1");
        follow("FAIL-BACK.md", "After a drain");
        assertThat(machine.get()).startsWith("10.0.0.");
        machine.run("millrace ctl drain shop/main");
        assertThat(machine.get()).startsWith("10.0.1.1");
    }

    /** The node has a drained zone, and a file that was rolled back. */
    private void backUp() throws Exception {
        machine.run("sed -i 's/status: 308/status: 302/' $1; millrace ctl reload; millrace ctl rollback", CONFIG);
        follow("RESTORE-NODE.md", "Back up");
        assertThat(machine.run("stat -c %a $1", BACKUP)).isEqualTo("600");
    }

    private void remove() throws Exception {
        machine.run("umount /var/cache/millrace");
        follow("INSTALL.md", "Remove it");
        assertThat(machine.run("ps -o pid= -u millrace || find /opt /usr -name 'millrace*'"))
                .isEmpty();
        machine.run("test -s $1", CONFIG);
        if (!tarball) {
            machine.run("tar -xf $1 -C /opt", Packages.TARBALL.getFileName());
            assertThat(machine.refused(INSTALL)).contains("purge the package");
        }
    }

    private void restoreAlone() throws Exception {
        // So that the user millrace gets other IDs than on the old machine.
        machine.run("useradd --system other; adduser --system --group another; chown anna $1", BACKUP);
        follow("INSTALL.md", "Install");
        follow("RESTORE-NODE.md", "Restore", "Check it");
        assertThat(machine.get()).startsWith("10.0.1.1");
        assertThat(machine.run("curl -sSi http://127.0.0.1/")).startsWith("HTTP/1.1 308");
    }

    /** The backup has a drain that the cluster has ended since, and lacks a ban. */
    private void restoreInACluster() throws Exception {
        machine.run("""
                printf %s "$2" >>$1
                echo N=1 >>/etc/default/millrace
                sed -n '/^pools:/,$p' $1 >/srv/peer.yaml
                echo 'admin: { bind: 127.0.0.2:9900 }' >>/srv/peer.yaml
                echo 'listeners: [ { name: web, bind: 127.0.0.2:0, protocol: http, pool: shop } ]' >>/srv/peer.yaml
                systemd-run --uid=millrace --setenv=N=2 --setenv=MILLRACE_STATE_DIR= millrace run /srv/peer.yaml
                systemctl restart millrace
                """, CONFIG, CLUSTER);
        await("curl -s 127.0.0.1:9900/metrics | grep -q '^millrace_cluster_peers_ready 1'");
        machine.run("millrace ctl drain shop/10.0.0.1:8080");
        follow("RESTORE-NODE.md", "Back up");
        machine.run("""
                systemctl stop millrace
                rm -r /etc/millrace /etc/default/millrace /var/lib/millrace
                millrace ctl restore shop/10.0.0.1:8080 --address 127.0.0.2:9900
                millrace ctl ban 203.0.113.7 --address 127.0.0.2:9900
                """);
        if (tarball) {
            assertThat(machine.refused(INSTALL)).contains("runs Millrace outside millrace.service");
        }

        follow("RESTORE-NODE.md", "Restore", "In a cluster");
        assertThat(machine.run("curl -sSf 127.0.0.1:9900/overrides")).doesNotContain("10.0.0.1:8080");
        assertThat(machine.run("curl -sSf 127.0.0.1:9900/bans")).contains("203.0.113.7");
    }

    private void upgradeAndGoBack() throws Throwable {
        installThePreviousRelease();
        // 0.5.0 reports a reload in other words.
        machine.terminal().follow(pages.read("SITE.md#Configure").replace("is active", "is in force"));
        machine.run("echo '# edited' >>/etc/default/millrace; millrace ctl maintain shop/10.0.0.2:8080");
        String service = "systemctl show -P InvocationID millrace; cat /etc/default/millrace " + CONFIG;
        String before = machine.run(service);

        List<String> responses = withoutAFailedRequest(() -> {
            if (tarball) {
                failToUpgradeTheTarball();
            }
            follow("UPGRADE.md", "Upgrade", "Check it");
            assertThat(machine.run("millrace version")).contains(Versions.ofMillrace());
            // The way back uses the shipped unit.
            machine.run("rm -f /etc/systemd/system/millrace.service; systemctl daemon-reload");
            await("[ $(pgrep -c -u millrace java) = 1 ]");
            follow("UPGRADE.md", "Go back", "Check the way back");
            await("[ $(pgrep -c -u millrace java) = 1 ]");
        });

        assertThat(responses).as("10.0.0.2 stays in maintenance").containsOnly("10.0.0.1 v1");
        assertThat(machine.run(service)).isEqualTo(before);
        assertThat(machine.run("systemctl restart millrace; millrace ctl status"))
                .contains("Millrace 0.5.0", "10.0.0.2:8080: maintenance");
    }

    /** The tarball had no service, so its user has adapted the package's unit, with a relative path. */
    private void installThePreviousRelease() throws Exception {
        machine.run(tarball ? """
                tar -xf millrace-0.5.0.tar -C /opt
                ln -s /opt/millrace-*/bin/millrace /usr/local/bin/millrace
                useradd --system --user-group millrace
                install -D -m 644 /srv/millrace.yaml /etc/millrace/millrace.yaml
                sed 's,/usr/bin/millrace,/usr/local/bin/millrace,; s,/usr/share/millrace,/opt/millrace-0.5.0,' \\
                    /srv/millrace.service >/etc/systemd/system/millrace.service
                sed -i 's,run /etc/,run ../../../etc/,' /etc/systemd/system/millrace.service
                systemctl start millrace
                """ : "apt-get install ./millrace_0.5.0_all.deb");
    }

    private void failToUpgradeTheTarball() throws Exception {
        machine.run("tar -xf millrace-*.tar.gz -C /opt; echo 'pigeon: on' >>$1", CONFIG);
        assertThat(machine.refused(INSTALL)).contains("pigeon");
        assertThat(machine.run("readlink /usr/local/bin/millrace")).startsWith("/opt/millrace-0.5.0/");
        machine.run("sed -i /pigeon/d $1", CONFIG);

        String editUnit =
                "sed -i \"/^ExecStart=/s,$1,$2,\" /etc/systemd/system/millrace.service; systemctl daemon-reload";
        machine.run(editUnit, "/usr/local", "/opt/millrace-0.5.0");
        assertThat(machine.refused(INSTALL)).contains("would not use this version");
        machine.run(editUnit, "/opt/millrace-0.5.0", "/usr/local");
    }

    private void onNewMachine(Executable steps) throws Throwable {
        Path root = Files.createTempDirectory(directory, "machine").resolve("root");
        try (ShopMachine booted = new ShopMachine(prepared, root)) {
            machine = booted;
            try {
                steps.execute();
            } catch (AssertionError failure) {
                throw new AssertionError(machine.run("journalctl -n 60 -u millrace"), failure);
            }
        }
    }

    /** The pages name 0.6.0, which stands for the version of this build. */
    private void follow(String page, String... headings) {
        for (String heading : headings) {
            machine.terminal().follow(pages.read(page + "#" + heading).replace("0.6.0", Versions.ofMillrace()));
        }
    }

    /** Runs the steps beside a client that keeps its connection and one that does not. Returns the bodies of both. */
    private List<String> withoutAFailedRequest(Executable steps) throws Throwable {
        try (ChildProcess keeping = machine.client("--http2");
                ChildProcess reconnecting = machine.client("--http1.1 -H Connection:close")) {
            List<ChildProcess> clients = List.of(keeping, reconnecting);
            clients.forEach(client -> client.awaitCount("10.0.", 1));
            steps.execute();
            clients.forEach(client -> client.awaitCount("10.0.", client.count("10.0.") + 2));
            List<String> bodies =
                    clients.stream().flatMap(client -> client.lines().stream()).toList();
            assertThat(bodies).allMatch(body -> body.matches("10\\.0\\.0\\.\\d v\\d"));
            return bodies;
        }
    }

    private void awaitResponse(String part) throws Exception {
        try (ChildProcess client = machine.client("--http2")) {
            client.awaitCount(part, 1);
        }
    }

    private void awaitCertificate(String name) throws Exception {
        await("openssl s_client -connect 127.0.0.1:443 </dev/null 2>&1 | grep -qx 'subject=CN=" + name + "'");
    }

    private void await(String condition) throws Exception {
        machine.run("timeout 90 sh -c \"until $1; do sleep 0.2; done\" || { echo \"never: $1\"; false; }", condition);
    }
}
