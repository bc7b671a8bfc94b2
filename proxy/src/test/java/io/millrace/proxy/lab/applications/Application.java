package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A real server in one of the {@linkplain EachSetup set-ups}, and the scripts of its clients. It needs {@link OwnNetwork}.
 * Scripts run in Bash with the functions of {@code functions.sh}, and reach the server at {@code $URL} or {@code $PORT}.
 */
@NullMarked
final class Application implements AutoCloseable {

    private static final Path FUNCTIONS = Path.of("src/test/resources/io/millrace/proxy/lab/applications/functions.sh")
            .toAbsolutePath();
    private static final String WORK_IS_OPEN = "waiting for the reload and the upgrade";
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    private final Recipe recipe;
    private final boolean direct;
    private final Path directory;
    private final String url;
    private final Shell shell;
    private @Nullable ChildProcess server;
    private @Nullable RecipeNode node;

    Application(String heading, String setup, Path directory) throws IOException {
        this.directory = directory;
        recipe = setup.equals(EachSetup.PRODUCTION) ? Recipe.production(heading) : Recipe.simplest(heading);
        direct = setup.equals(EachSetup.DIRECT);
        int port = direct ? recipe.endpointPort() : recipe.listenerPort();
        url = recipe.protocol() + "://localhost:" + port;
        // An empty environment keeps the user's credentials, proxies and settings away from the programs.
        shell = Shell.HOST.through(
                "env",
                "-i",
                "-C",
                directory.toString(),
                "PATH=/usr/bin:/usr/sbin",
                "LANG=C.UTF-8",
                "HOME=" + directory,
                "TMPDIR=" + directory,
                "URL=" + url,
                "PORT=" + port,
                "SSL_CERT_FILE=" + Certificates.writeAuthority(directory, "ca", Certificates.authority()));
    }

    /** Runs a script that starts servers in the background and waits until they serve. Then starts the node. */
    void start(String script, Object... arguments) throws IOException, InterruptedException {
        // As root, several servers would switch to a user that the namespace lacks.
        server = bash(
                shell.through("unshare", "--map-user=65534", "--map-group=65534"),
                script + "echo the servers are ready; wait",
                arguments);
        awaitLine(server, "the servers are ready");
        if (!direct) {
            node = new RecipeNode(recipe, directory);
            node.awaitStart();
        }
    }

    String url() {
        return url;
    }

    /** Returns the standard output of a script, which must succeed and call {@code reload_and_upgrade} once. */
    String run(String script, Object... arguments) throws IOException, InterruptedException {
        try (ChildProcess client = bash(shell, "exec >result\n" + script, arguments)) {
            awaitLine(client, WORK_IS_OPEN);
            reloadAndUpgrade();
            Files.createFile(directory.resolve("upgraded"));
            int exit = client.awaitExit(PATIENCE.toSeconds());
            String result = Files.readString(directory.resolve("result"));
            assertThat(exit)
                    .as("%s%s", result, String.join("\n", client.lines()))
                    .isZero();
            return result;
        }
    }

    void reloadAndUpgrade() throws IOException, InterruptedException {
        if (node != null) {
            node.reloadAndUpgrade();
        }
    }

    private static ChildProcess bash(Shell shell, String script, Object... arguments) throws IOException {
        List<Object> all = new ArrayList<>(List.of("source \"$0\"; " + script, FUNCTIONS));
        all.addAll(List.of(arguments));
        return shell.start("exec bash -c \"$@\"", all.toArray());
    }

    private static void awaitLine(ChildProcess script, String text) {
        Await.holdsWithin(PATIENCE, () -> !script.alive() || script.count(text) > 0);
        assertThat(String.join("\n", script.lines())).contains(text);
    }

    @Override
    public void close() {
        try {
            if (node != null) {
                node.close();
            }
        } finally {
            if (server != null) {
                server.close();
            }
        }
    }
}
