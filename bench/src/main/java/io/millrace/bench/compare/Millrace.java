package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import io.millrace.proxy.net.loop.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A Millrace that takes part: a source tree with its build, the Java to run it on, further flags, and the transport.
 *
 * @param java a java command or a JDK folder, empty for what {@code bin/millrace} finds
 * @param flags options for {@code MILLRACE_JVM_OPTS}, empty for none
 * @param transport as in its configuration
 * @param node further keys of {@code node} as in a YAML flow mapping, empty for none
 * @param pool a further key of the pool as a line of YAML, empty for none
 */
record Millrace(String name, Path tree, String java, String flags, String transport, String node, String pool)
        implements Contender {

    private static final int PREPARE_SECONDS = 300;

    /** That of a source tree, as it runs when nothing is said; the transport is named all the same, so that it is on record. */
    static Millrace of(String name, Path tree) {
        return new Millrace(
                name, tree, "", "", Transport.choose().transport().name().toLowerCase(Locale.ROOT), "", "");
    }

    Millrace with(String jvmFlags) {
        return new Millrace(name, tree, java, jvmFlags, transport, node, pool);
    }

    Millrace onJava(String javaOrJdk) {
        return new Millrace(name, tree, javaOrJdk, flags, transport, node, pool);
    }

    Millrace onTransport(String other) {
        return new Millrace(name, tree, java, flags, other, node, pool);
    }

    Millrace withNode(String keys) {
        return new Millrace(name, tree, java, flags, transport, keys, pool);
    }

    Millrace withPool(String newName, String key) {
        return new Millrace(newName, tree, java, flags, transport, node, key);
    }

    @Override
    public Side side() {
        return Side.OURS;
    }

    @Override
    public Set<Door> doors() {
        return EnumSet.complementOf(EnumSet.of(Door.HTTP_BULK, Door.TCP_BULK));
    }

    @Override
    public String version() {
        // The build of a release is no checkout. Its directory is named after the commit.
        String commit =
                Commands.firstLine(tree, String.valueOf(tree.getFileName()), "git", "rev-parse", "--short", "HEAD");
        String changed = Commands.firstLine(tree, "", "git", "status", "--porcelain", "--untracked-files=no");
        return "Millrace " + commit + (changed.isEmpty() ? "" : " with changes") + " (" + transportAndNode()
                + (pool.isEmpty() ? "" : ", " + pool) + ")";
    }

    private String transportAndNode() {
        return node.isEmpty() ? transport : transport + ", " + node;
    }

    /** Builds the class archive, as an installation has one. */
    @Override
    public void prepare() {
        List<String> command = new ArrayList<>(List.of("env", "MILLRACE_ARCHIVE=now"));
        if (!java.isEmpty()) {
            command.add("MILLRACE_JAVA=" + java);
        }
        command.addAll(List.of(tree.resolve("bin/millrace").toString(), "version"));
        Commands.output(PREPARE_SECONDS, command);
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        Map<String, String> environment = new HashMap<>();
        environment.put("MILLRACE_JVM_OPTS", (flags + " " + jvmOptions).trim());
        if (!java.isEmpty()) {
            environment.put("MILLRACE_JAVA", java);
        }
        Map<String, String> own = Map.of("NODE", "transport: " + transportAndNode(), "POOL", pool);
        Path file = lab.fill(group, "millrace.yaml", name, backendPort, own);
        List<String> command = List.of(tree.resolve("bin/millrace").toString(), "run", file.toString());
        return lab.launchProxy(name, command, environment, Door.select(doors(), group));
    }
}
