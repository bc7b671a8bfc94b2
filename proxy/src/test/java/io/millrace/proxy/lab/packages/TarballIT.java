package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.RecordingBackend;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tarball, unpacked into a path with spaces. */
@Tag("packages")
final class TarballIT {
    @TempDir
    private static Path directory;

    private static Path home;

    @BeforeAll
    static void unpack() throws Exception {
        Packages.assumeTestable();
        home = Files.createDirectory(directory.resolve("load balancer"));
        Shell.HOST.run(
                "chmod 755 \"$1\" \"$2\"; tar -xf \"$3\" --strip-components=1 -C \"$2\"",
                directory,
                home,
                Packages.TARBALL);
    }

    @Test
    void runsThroughASymlinkUnprivilegedFromAReadOnlyTree() throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("load balancer/bin/millrace"));
        String notifySocket = "@" + directory;
        Shell nobody = Shell.HOST
                .through("unshare", "--mount", "sh", "-ec", "mount --bind -o ro \"$0\" \"$0\"; exec \"$@\"")
                .through(directory.toString())
                .through("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")
                .through("env", "-i", "--chdir=/", "PATH=/usr/bin:/bin", "NOTIFY_SOCKET=" + notifySocket)
                .through("env", "JAVA_HOME=" + System.getProperty("java.home"));
        int port = FreePorts.next();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                NotifySocket readiness = new NotifySocket(notifySocket)) {
            Path file = Files.writeString(home.resolve("my file.yaml"), Packages.configuration(port, backend));
            try (ChildProcess millrace = nobody.start("exec \"$1\" run \"$2\"", link, file)) {
                assertThat(readiness.await(millrace::lines)).isEqualTo("READY=1");
                assertThat(Packages.get(port)).isEqualTo("hello");
                Packages.assertUnprivilegedWithNativeTransport(millrace.pid());
            }
        }
    }

    @Test
    void printsTheCommitThatItWasBuiltFrom() throws Exception {
        Shell.Result head = Shell.HOST.attempt("git --git-dir=\"$1/.git\" rev-parse --short=8 HEAD", Packages.CHECKOUT);
        assertThat(Shell.HOST.run("\"$1/bin/millrace\" version", home))
                .contains("\nCommit " + (head.exit() == 0 ? head.output() : "unknown"));
    }

    @Test
    void listsTheLicensesOfItsLibraries() {
        assertThat(home.resolve("THIRD-PARTY-LICENSES")).content().contains("logback-core", "BoringSSL");
        assertThat(home.resolve("share/licenses/LGPL-2.1")).content().contains("GNU LESSER GENERAL PUBLIC LICENSE");
    }

    @Test
    void hasExamplesThatLoad() throws Exception {
        assertThat(Shell.HOST.run("cd \"$1/examples\"; ../bin/millrace check millrace.yaml", home))
                .contains("millrace.yaml");
        assertThat(home.resolve("examples/make-certificates")).isExecutable();
        assertThat(home.resolve("examples/certs")).doesNotExist();
    }

    @Test
    void hasAManPageThatRendersWithoutWarnings() throws Exception {
        assertThat(Shell.HOST.run("MANWIDTH=120 man --warnings -M \"$1/share/man\" millrace", home))
                .contains("millrace ctl drain", "--token-file FILE", Versions.ofMillrace())
                .doesNotContain("troff:", "@COMMANDS@");
    }

    @Test
    void completesSubcommandsInBash() throws Exception {
        String complete = """
                . "$0/share/bash-completion/completions/millrace"
                COMP_WORDS=(millrace ctl dra) COMP_CWORD=2 COMP_LINE='millrace ctl dra'
                compopt() { :; } # The builtin works only in an interactive completion.
                _complete_millrace
                echo "${COMPREPLY[@]}"
                """;
        assertThat(Shell.HOST.run("bash -c \"$1\" \"$2\"", complete, home)).isEqualTo("drain");
    }
}
