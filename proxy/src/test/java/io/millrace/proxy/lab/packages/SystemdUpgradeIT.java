package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades of the Debian package and of Java under a real systemd. */
@Tag("packages")
@Timeout(1800)
final class SystemdUpgradeIT {
    private static final String CONFIG = "/etc/millrace/millrace.yaml";
    private static final String NODE = """
            node: { transport: %s, shutdown-delay: 1s }
            admin: {}
            listeners:
              - { name: web, bind: "${WEB}", protocol: http, routes: [ { respond: { status: 200, body: hello } } ] }
              - { name: relay, bind: 127.0.0.1:81, protocol: tcp, pool: echo }
              - { name: tls, bind: 127.0.0.1:443, protocol: https, pool: echo, timeouts: { request-head: 10m },
                  tls: { certificates: [ { certificate: "%s", key: "%s" } ] } }
            pools: [ { name: echo, endpoints: [ 127.0.0.1:7 ] } ]
            """;

    @TempDir
    private Path directory;

    private DebianRoot root;
    private Shell machine;
    private Certificates.PemFiles pem;

    /** Why not JUnit's clean-up: it logs a warning for each of the thousands of absolute symbolic links. */
    @AfterEach
    void deleteRoot() throws Exception {
        Shell.HOST.run("rm -rf --one-file-system \"${1:?}\"/*", directory);
    }

    @Test
    void theServiceHandsOverWhereItCanAndRestartsOnlyWhereItCannot() throws Exception {
        Packages.assumeTestable();
        root = DebianRoot.bootstrap(directory.resolve("root"));
        Files.copy(Packages.DEB, root.file("/srv/millrace.deb"));
        root.shell().run("""
                cd /srv
                apt-get update
                DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends systemd openjdk-25-jre-headless adduser procps curl socat nftables iproute2
                apt-get download $(dpkg-query -Wf '${db:Status-Status} ${Package}\\n' 'openjdk-*-jre-headless' | sed -n 's/^installed //p')
                mv openjdk-*.deb java.deb
                """);
        try (BootedDebian booted = new BootedDebian(root)) {
            machine = booted.shell();
            try {
                install();
                keepAConnectionThroughUpdates();
                // The remaining steps save the time for class archives, which cannot be written now.
                machine.run("mount -t tmpfs -o ro tmpfs /var/cache/millrace");
                leaveTheNodeAlone();
                stopGracefullyAfterAnUpgrade();
                restartASuccessorThatDies();
                restartANodeThatCannotHandOver();
                startOnlyAfterAnInstallation();
                forwardUntilThePackageIsRemoved();
            } catch (AssertionError failure) {
                throw new AssertionError(machine.run("journalctl -n 150"), failure);
            }
        }
    }

    private void install() throws Exception {
        machine.run("dpkg --install /srv/millrace.deb; systemctl is-active millrace");
        pem = Certificates.write(root.file("/etc/millrace"), "site", Certificates.ecdsa("site.test"));
        root.write("/etc/default/millrace", "WEB=127.0.0.1:80\n");
        root.write("/etc/systemd/system/echo.service", "[Service]\nExecStart=socat TCP-LISTEN:7,fork PIPE\n");
        configure("auto");
        machine.run("chmod a+r /etc/millrace/*; systemctl start echo; systemctl restart millrace");
    }

    private void configure(String transport) throws IOException {
        root.write(
                CONFIG,
                NODE.formatted(transport, pem.chain().getFileName(), pem.key().getFileName()));
    }

    private void keepAConnectionThroughUpdates() throws Exception {
        String invocation = property("InvocationID");
        try (ChildProcess client = machine.start("""
                exec bash -ec 'exec 3<>/dev/tcp/127.0.0.1/81; while echo ping >&3 && read -r line <&3; do echo $line; sleep 0.1; done'
                """)) {
            client.awaitCount("ping", 1);
            for (String update : List.of("millrace", "java")) {
                long old = mainPid();
                long successor = UpgradeOutput.successorOf(old, update(update));
                awaitGone(old);
                assertThat(mainPid()).isEqualTo(successor);
                assertThat(machine.run("cat /proc/$1/maps", successor))
                        .contains("/var/cache/millrace/")
                        .doesNotContainPattern("/usr/.*\\(deleted\\)");
                client.awaitCount("ping", client.count("ping") + 2);
                assertServes();
            }
        }
        machine.run("systemctl reload millrace");
        awaitJournal("configuration reloaded");
        assertThat(property("InvocationID")).isEqualTo(invocation);
    }

    private void leaveTheNodeAlone() throws Exception {
        long node = mainPid();
        assertThat(machine.run("dpkg-trigger --by-package=dpkg /usr/lib/jvm; dpkg --triggers-only --pending"))
                .contains("Processing triggers for millrace");

        machine.run("printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d");
        assertThat(update("millrace")).contains("policy-rc.d forbids");
        machine.run("rm /usr/sbin/policy-rc.d");

        configure("pigeon");
        assertThat(update("millrace")).contains("pigeon", "the old process keeps running");
        configure("auto");

        assertThat(mainPid()).isEqualTo(node);
        assertServes();
    }

    private void stopGracefullyAfterAnUpgrade() throws Exception {
        upgrade();
        long successor = mainPid();
        machine.run("systemctl stop millrace");
        assertThat(property("Result")).isEqualTo("success");
        awaitJournal("millrace\\[" + successor + "\\].*stopped: ");
        machine.run("systemctl start millrace");
    }

    /** While the old process still drains, it is the parent, so systemd gets no exit code. */
    private void restartASuccessorThatDies() throws Exception {
        long old = mainPid();
        try (ChildProcess unfinished = machine.start("""
                (printf 'GET / HTTP/1.1\\r\\n'; sleep 600) | socat -d -d - OPENSSL:127.0.0.1:443,verify=0
                """)) {
            unfinished.awaitLine(line -> line.contains("starting data transfer"));
            long successor = UpgradeOutput.successorOf(old, upgrade());
            machine.run("kill -0 $1; kill -KILL $2", old, successor);
            await("[ $(systemctl show -P NRestarts millrace) = 1 ] && systemctl is-active millrace");
        }
        assertServes();
    }

    private void restartANodeThatCannotHandOver() throws Exception {
        configure("nio");
        machine.run("systemctl restart millrace");
        String invocation = property("InvocationID");
        assertThat(update("millrace")).contains("the service restarts");
        assertThat(property("InvocationID")).isNotEqualTo(invocation);
        assertServes();
    }

    private void startOnlyAfterAnInstallation() throws Exception {
        machine.run("systemctl stop millrace");
        update("millrace");
        assertThat(property("ActiveState")).isEqualTo("inactive");

        machine.run("umount /var/cache/millrace; dpkg --remove millrace");
        update("millrace");
        assertServes();
    }

    private void forwardUntilThePackageIsRemoved() throws Exception {
        root.write(CONFIG, """
                listeners: [ { name: db, bind: 192.0.2.10:80, protocol: tcp, forwarding: direct, pool: db } ]
                pools: [ { name: db, endpoints: [ 192.0.2.21:80 ] } ]
                """);
        assertThat(property("AmbientCapabilities")).doesNotContain("cap_net_admin");
        machine.run("ip address add 192.0.2.10 dev lo; /usr/share/millrace/enable-forwarding");
        String table = machine.run("nft list chains | grep '^table ip millrace_'");
        machine.run("systemctl stop millrace");
        update("millrace");
        assertThat(machine.run("nft list chains")).contains(table);
        assertThat(machine.run("systemctl start millrace; dpkg --purge millrace"))
                .contains("removed table");
        assertThat(machine.run("nft list tables; find /etc/systemd -name 'millrace-forwarding*'"))
                .isEmpty();
    }

    /** As apt does it. The first run leaves Millrace's trigger pending while Java awaits that of the certificates. */
    private String update(String name) throws Exception {
        return machine.run("dpkg --install \"/srv/$1.deb\"; dpkg --configure --pending", name);
    }

    private String upgrade() throws Exception {
        return machine.run("millrace upgrade \"$1\" --drain 1h", CONFIG);
    }

    private void assertServes() throws Exception {
        assertThat(machine.run("curl -sSf http://127.0.0.1/")).isEqualTo("hello");
        assertThat(property("ActiveState")).isEqualTo("active");
    }

    private long mainPid() throws Exception {
        return Long.parseLong(property("MainPID"));
    }

    private String property(String name) throws Exception {
        return machine.run("systemctl show -P \"$1\" millrace", name);
    }

    private void awaitGone(long pid) throws Exception {
        await("! kill -0 " + pid);
    }

    private void awaitJournal(String pattern) throws Exception {
        await("journalctl | grep -q '" + pattern + "'");
    }

    private void await(String condition) throws Exception {
        Shell.Result result = machine.attempt("timeout 90 sh -c \"until $1; do sleep 0.2; done\"", condition);
        assertThat(result.exit()).as(condition).isZero();
    }
}
