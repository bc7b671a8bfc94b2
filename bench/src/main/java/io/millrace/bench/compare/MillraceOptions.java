package io.millrace.bench.compare;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The part of the command line that says which Millraces take part: that of this tree, and variants of it. */
final class MillraceOptions {
    @Option(
            names = "--millrace",
            paramLabel = "NAME=TREE",
            description = "Millrace of another source tree, built; may be repeated.")
    private Map<String, Path> trees = new LinkedHashMap<>();

    @Option(
            names = "--jvm-opts",
            paramLabel = "NAME=FLAGS",
            description = "Millrace of this tree with further JVM flags; may be repeated.")
    private Map<String, String> jvmOptions = new LinkedHashMap<>();

    @Option(
            names = "--jdk",
            paramLabel = "NAME=JDK",
            description = "Millrace of this tree on another Java; may be repeated.")
    private Map<String, String> jdks = new LinkedHashMap<>();

    @Option(
            names = "--transport",
            paramLabel = "NAME=TRANSPORT",
            description = "Millrace of this tree on another transport: epoll, io_uring, nio; may be repeated.")
    private Map<String, String> transports = new LinkedHashMap<>();

    @Option(
            names = "--node",
            paramLabel = "NAME=KEYS",
            description =
                    "Millrace of this tree with further keys of node, such as 'batch-events: true'; may be repeated.")
    private Map<String, String> nodes = new LinkedHashMap<>();

    @Option(
            names = "--pool",
            paramLabel = "NAME=KEY",
            description = "Millrace of this tree with a further pool key in the production and minimal studies, such as"
                    + " 'overload: on'; may be repeated.")
    private Map<String, String> pools = new LinkedHashMap<>();

    /** Millrace of a tree, first, and the variants that were asked for. */
    List<Contender> contenders(Path tree) {
        List<Contender> ours = new ArrayList<>(List.of(Millrace.of("millrace", tree)));
        trees.forEach((name, other) ->
                ours.add(Millrace.of(name, other.toAbsolutePath().normalize())));
        jvmOptions.forEach((name, flags) -> ours.add(Millrace.of(name, tree).with(flags)));
        jdks.forEach((name, jdk) -> ours.add(Millrace.of(name, tree).onJava(jdk)));
        transports.forEach((name, transport) -> ours.add(Millrace.of(name, tree).onTransport(transport)));
        nodes.forEach((name, keys) -> ours.add(Millrace.of(name, tree).withNode(keys)));
        pools.forEach((name, key) -> ours.add(Millrace.of(name, tree).withPool(name, key)));
        return ours;
    }
}
