package io.millrace.proxy.lab.applications;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.node.ObjectNode;

/** The manual's health checks pass on real servers, and fail on those that are reachable but reject their clients. */
@Tag("applications")
@ExtendWith(CheckRecipesIT.RootNetwork.class)
final class CheckRecipesIT {

    /** Postfix and Dovecot switch to their own users, which a user namespace lacks. */
    static final class RootNetwork extends OwnNetwork {
        @Override
        protected List<String> wrapper() {
            return List.of("unshare", "-n", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh");
        }
    }

    private static final Path PAGE = Packages.CHECKOUT.resolve("docs/recovery/CHECK-RECIPES.md");
    private static final int UP = 1;
    private static final int DOWN = 3;

    /** Each script takes further settings as $1. */
    private static final String POSTFIX = """
            mkdir -p etc queue/pid queue/private queue/public data
            chown postfix data queue/private queue/public
            printf '%s\\n' 'compatibility_level = 3.6' "queue_directory = $PWD/queue" "data_directory = $PWD/data" \\
                'myhostname = mail.example.com' 'inet_protocols = ipv4' 'smtpd_peername_lookup = no' 'alias_maps =' \\
                'local_recipient_maps =' 'smtpd_delay_reject = no' "maillog_file = $PWD/mail.log" \\
                "maillog_file_prefixes = $PWD" "$1" >etc/main.cf
            printf '%s\\n' "127.0.0.1:25 inet n - n - ${2:--} ${3:-smtpd}" 'smtpd pass - - n - - smtpd' \\
                'postlog unix-dgram n - n - 1 postlogd' 'proxymap unix - - n - - proxymap' \\
                'rewrite unix - - n - - trivial-rewrite' 'anvil unix - - n - 1 anvil' >etc/master.cf
            exec "$(postconf -c etc -h daemon_directory)/master" -c "$PWD/etc" -d
            """;

    private static final String DOVECOT = """
            printf '%s\\n' "base_dir = $PWD/run" "state_dir = $PWD/state" 'log_path = /dev/stderr' 'protocols = imap' \\
                'listen = 127.0.0.1' 'ssl = no' 'passdb {' 'driver = static' 'args = password=secret' '}' "$1" >dovecot.conf
            exec dovecot -F -c dovecot.conf
            """;

    private static final String OPENLDAP = """
            printf '%s\\n' "pidfile $PWD/slapd.pid" "$1" >slapd.conf
            exec slapd -d 0 -s 0 -f slapd.conf -h ldap://127.0.0.1:389
            """;

    /** The server on port 5300 is the authority that a recursive one asks. */
    private static final String UNBOUND = """
            printf '%s\\n' 'example.com. 60 SOA ns.example.com. root.example.com. 1 60 60 60 60' \\
                'example.com. 60 NS ns.example.com.' >example.zone
            printf '%s\\n' server: "interface: 127.0.0.1@${2:-53}" 'username: ""' 'chroot: ""' 'pidfile: ""' \\
                "directory: $PWD" 'use-syslog: no' 'module-config: iterator' 'do-not-query-localhost: no' \\
                "$1" >"unbound$2.conf"
            exec unbound -d -c "unbound$2.conf"
            """;

    private static final String AUTHORITY = "auth-zone:\nname: example.com\nzonefile: example.zone";

    /** A node that runs a recipe against one server on loopback. */
    private record Site(TestNode node, Shell shell, String script) implements AutoCloseable {

        static Site of(String heading, String script, Path directory) throws Exception {
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
            Recipe recipe = new Recipe(Recipe.examples(PAGE, heading).getFirst());
            String endpoint = "127.0.0.1:" + recipe.endpointPort();
            ObjectNode file = recipe.file();
            file.withObject("/listeners/0").put("bind", "127.0.0.1:0");
            file.withObject("/pools/0").putArray("endpoints").add(endpoint);
            file.withObject("/pools/0/health-check")
                    .put("interval", "500ms")
                    .put("longest-interval", "500ms")
                    .put("timeout", "2s");
            Shell shell = Shell.HOST.through("env", "-C", directory.toString());
            String config = "listeners: %s\npools: %s\n".formatted(file.get("listeners"), file.get("pools"));
            return new Site(TestNode.start(1, config), shell, script);
        }

        /** The endpoint is UP while the server runs, and DOWN afterwards. */
        void passes(Object... settings) throws IOException {
            try (ChildProcess server = shell.start(script, settings)) {
                await(UP, server);
            }
            Poll.until(() -> "DOWN", () -> node.meter("millrace.endpoint.health") == DOWN);
        }

        /** The server responds to the check, which fails with this reason. */
        void fails(String reason, Object... settings) throws IOException {
            try (ChildProcess server = shell.start(script, settings)) {
                Poll.until(
                        () -> reason + " in " + lastCheck() + server.lines(),
                        () -> lastCheck().contains(reason));
                await(DOWN, server);
            }
        }

        private String lastCheck() {
            return node.node().health().pools().stream()
                    .map(pool -> pool.members().getFirst().check().lastResult())
                    .toList()
                    .toString();
        }

        private void await(int health, ChildProcess server) {
            Poll.until(
                    () -> "health " + health + ": " + lastCheck() + server.lines(),
                    () -> node.meter("millrace.endpoint.health") == health);
        }

        @Override
        public void close() {
            node.close();
        }
    }

    @Test
    void smtp(@TempDir Path directory) throws Exception {
        try (Site site = Site.of("SMTP", POSTFIX, directory)) {
            site.passes("");
            site.fails("at step 1: no match", "smtpd_client_restrictions = reject");
            site.fails("at step 2: no match", "smtpd_helo_restrictions = reject");
            // This greeting has two lines, and a client that speaks between them is dropped.
            site.passes(
                    "postscreen_greet_wait = 1s\npostscreen_greet_action = drop\npostscreen_access_list =\n"
                            + "postscreen_cache_map =",
                    1,
                    "postscreen");
        }
    }

    @Test
    void imap(@TempDir Path directory) throws Exception {
        try (Site site = Site.of("IMAP", DOVECOT, directory)) {
            site.passes("");
            site.fails("no match", "service auth {\nexecutable = /bin/false\n}");
            site.passes("login_greeting = back");
        }
    }

    @Test
    void ldap(@TempDir Path directory) throws Exception {
        try (Site site = Site.of("LDAP", OPENLDAP, directory)) {
            site.passes("");
            site.fails("at step 1: no match", "disallow bind_anon");
            site.passes("");
        }
    }

    @Test
    void dns(@TempDir Path directory) throws Exception {
        try (Site site = Site.of("DNS", UNBOUND, directory);
                ChildProcess _ = site.shell().start(UNBOUND, AUTHORITY, 5300)) {
            site.passes(AUTHORITY);
            for (String type : List.of("always_refuse", "always_nxdomain", "always_nodata")) {
                site.fails("answer begins", "local-zone: example.com " + type);
                site.passes("forward-zone:\nname: example.com\nforward-addr: 127.0.0.1@5300");
            }
        }
    }
}
