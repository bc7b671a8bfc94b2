package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.host.CannotCompare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Times the commands that read the file or ask the node, from the launcher's start to its exit. */
@NullMarked
final class CommandRows {
    private static final List<String> COMMANDS = List.of(
            "--version",
            "check FILE",
            "ctl status",
            "ctl status --json",
            "ctl pools",
            "ctl endpoints",
            "ctl endpoints POOL",
            "ctl events",
            "ctl connections",
            "ctl sessions",
            "ctl config",
            "ctl certificates",
            "ctl capacity",
            "ctl links",
            "ctl log-level",
            "ctl drain POOL/ENDPOINT",
            "ctl maintain POOL/ENDPOINT",
            "ctl ready POOL/ENDPOINT",
            "ctl weight POOL/ENDPOINT 2",
            "ctl restore POOL/ENDPOINT",
            "ctl drain ZONE",
            "ctl restore ZONE",
            "ctl failback POOL",
            "ctl reload --preview",
            "ctl reload",
            "ctl rollback",
            "drill status",
            "drill preview PLAN",
            "top --once");

    private final SitesNode node;
    private final Timings timings;
    private final Map<String, String> arguments;

    CommandRows(SitesNode node, Timings timings) throws IOException {
        this.node = node;
        this.timings = timings;
        Path plan = Files.writeString(node.file("plan.yaml"), SitesNode.DRILL_PLAN);
        arguments = Map.of(
                "FILE",
                node.configuration().toString(),
                "PLAN",
                plan.toString(),
                "POOL",
                SitesNode.POOL,
                "ZONE",
                SitesNode.ZONE,
                "POOL/ENDPOINT",
                SitesNode.POOL + "/" + SitesNode.ENDPOINT);
    }

    void measure(int runs) throws IOException, InterruptedException {
        for (String command : COMMANDS) {
            timings.time("`" + command + "`", runs, () -> run(command));
        }
    }

    private double run(String command) throws IOException, InterruptedException {
        if (command.startsWith("ctl reload")) {
            node.editOneLine();
        } else if (command.equals("ctl rollback")) {
            run("ctl reload");
        }
        List<String> words = new ArrayList<>(List.of(node.program().toString()));
        for (String word : command.split(" ", -1)) {
            words.add(arguments.getOrDefault(word, word));
        }
        Path errors = node.file("command.err");
        long beganNanos = System.nanoTime();
        Process process = new ProcessBuilder(words)
                .redirectOutput(node.file("command.out").toFile())
                .redirectError(errors.toFile())
                .start();
        boolean ended = process.waitFor(Duration.ofSeconds(SitesNode.PATIENCE_SECONDS));
        double millis = (System.nanoTime() - beganNanos) / 1e6;
        // The plan fails a pool's only endpoint, and no tier waits for a failback.
        int expected = command.startsWith("drill preview") || command.startsWith("ctl failback") ? 1 : 0;
        if (!ended || process.exitValue() != expected) {
            throw new CannotCompare(command + " failed:\n" + Files.readString(errors));
        }
        return millis;
    }
}
