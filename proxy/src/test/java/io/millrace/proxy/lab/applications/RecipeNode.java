package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Packages;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.node.ObjectNode;

/** A Millrace process that runs a recipe, and its successor after an upgrade. */
@NullMarked
final class RecipeNode implements AutoCloseable {

    private static final Path LAUNCHER = Packages.CHECKOUT.resolve("bin/millrace");

    private final Path directory;
    private final ObjectNode file;
    private final Shell shell;
    private final ChildProcess first;
    private long pid;
    private int reloads;

    RecipeNode(Recipe recipe, Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        file = recipe.file();
        shell = Shell.HOST.through(
                "env",
                "-C",
                directory.toString(),
                "MILLRACE_RUNTIME_DIR=" + directory,
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START);
        Certificates.write(directory, "site", Certificates.ecdsa("localhost"));
        shell.run("umask 077; openssl rand -hex 32 >affinity.secrets; touch node.log access.log");
        write(file);
        // The log goes to a file, because the JDK would close a pipe when the first process exits.
        first = shell.start("exec \"$1\" run millrace.yaml >>node.log 2>&1", LAUNCHER);
        pid = first.pid();
    }

    void awaitStart() {
        awaitLog("listener " + file.at("/listeners/0/name").asString() + " (", 1);
    }

    void reloadAndUpgrade() throws IOException, InterruptedException {
        // An upgrade is refused during the guard's window, so this one is short.
        ObjectNode shortGuard = file.deepCopy();
        if (shortGuard.at("/reload/guard") instanceof ObjectNode guard) {
            guard.put("window", "2s");
        }
        reload(shortGuard);
        if (file.has("reload")) {
            awaitLog("the reload stays", 1);
        }
        pid = UpgradeOutput.successorOf(pid, shell.run("\"$1\" upgrade millrace.yaml", LAUNCHER));
        // The recipe's own guard judges the rest of the traffic.
        reload(file.deepCopy());
    }

    /** Changes the listener and the pool, so that the node must replace both. */
    private void reload(ObjectNode next) throws IOException, InterruptedException {
        reloads++;
        next.withObject("/listeners/0").put("max-connections", 500 + reloads);
        next.withObject("/pools/0/timeouts").put("connect", (2 + reloads) + "s");
        write(next);
        shell.run("kill -HUP $1", pid);
        awaitLog("configuration reloaded", reloads);
    }

    private void write(ObjectNode next) throws IOException {
        Files.writeString(
                directory.resolve("millrace.yaml"), next.toPrettyString().replace("/var/lib/millrace", "state"));
    }

    void awaitLog(String text, int count) {
        Poll.until(
                () -> count + " times \"" + text + "\" in " + lines("node.log"),
                () -> lines("node.log").stream()
                                .filter(line -> line.contains(text))
                                .count()
                        >= count);
    }

    private List<String> lines(String log) {
        try {
            return Files.readAllLines(directory.resolve(log));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends both processes. Fails if they logged a failure, which a client's retry may have hidden. */
    @Override
    public void close() {
        ProcessHandle.of(first.pid()).ifPresent(ProcessHandle::destroyForcibly);
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
        first.close();
        assertThat(lines("node.log"))
                .noneMatch(Pattern.compile(" ERROR |reverted").asPredicate());
        assertThat(lines("access.log"))
                .filteredOn(line -> line.contains("\"status\":5"))
                .isEmpty();
    }
}
