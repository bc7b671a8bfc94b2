package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.ObjectMapper;

/** A stand-in for a container engine that applies the Containerfile's steps to a Debian root. */
final class ContainerImage {
    private final DebianRoot root;
    private final List<String> environment = new ArrayList<>();
    private final List<String> volumes = new ArrayList<>();
    private String user = "0:0";
    private String[] entrypoint = {};
    private String[] command = {};

    private ContainerImage(DebianRoot root) {
        this.root = root;
    }

    /** Builds {@code context}/Containerfile; {@code base} takes the place of the FROM image. */
    static ContainerImage build(DebianRoot base, Path context) throws IOException, InterruptedException {
        ContainerImage image = new ContainerImage(base);
        List<String> steps = Files.readString(context.resolve("Containerfile"))
                .replace("\\\n", "")
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        for (String step : steps) {
            String[] parts = step.split(" ", 2);
            image.apply(parts[0], parts[1], context);
        }
        return image;
    }

    private void apply(String instruction, String arguments, Path context) throws IOException, InterruptedException {
        switch (instruction) {
            case "ARG", "FROM", "EXPOSE" -> {}
            case "RUN" -> root.shell().run(arguments);
            case "ADD" -> {
                String[] paths = arguments.split(" ", 2);
                Shell.HOST.run(
                        "cd \"$1\"; for archive in $2; do tar -xf \"$archive\" -C \"$3\"; done",
                        context,
                        paths[0],
                        root.file(paths[1]));
            }
            case "ENV" -> environment.add(arguments);
            case "VOLUME" -> volumes.add(arguments);
            case "USER" -> user = arguments;
            case "ENTRYPOINT" -> entrypoint = new ObjectMapper().readValue(arguments, String[].class);
            case "CMD" -> command = new ObjectMapper().readValue(arguments, String[].class);
            default -> throw new AssertionError("the test does not know the instruction " + instruction);
        }
    }

    /**
     * Runs the default command as process 1 of a new PID namespace: as the image's user, without capabilities and with
     * only its volumes writable. The result is the parent of that process.
     */
    ChildProcess run(String notifySocket) throws IOException {
        String[] ids = user.split(":", 2);
        return root.readOnlyShell(
                        Shell.HOST.through("unshare", "--pid", "--kill-child"), volumes.toArray(String[]::new))
                .through("setpriv", "--reuid=" + ids[0], "--regid=" + ids[1], "--clear-groups", "--bounding-set=-all")
                .through("env", "NOTIFY_SOCKET=" + notifySocket)
                .start(
                        "exec env " + String.join(" ", environment) + " " + String.join(" ", entrypoint) + " \"$@\"",
                        (Object[]) command);
    }
}
