package io.millrace.bench.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A peer that runs on the JVM: one of the programs of {@code io.millrace.bench.peers}, with Java and flags of the Millrace beside it.
 *
 * @param program the name of its class, which only the Maven profile {@code benchmarks} builds
 * @param library the artifact that proxies
 */
record JavaPeer(String name, String program, String library, Set<Door> doors) implements Contender {

    static final JavaPeer UNDERTOW = new JavaPeer("undertow", "UndertowPeer", "undertow-core", Set.of(Door.HTTP));
    static final JavaPeer VERTX = new JavaPeer("vertx", "VertxPeer", "vertx-http-proxy", Set.of(Door.HTTP, Door.TCP));
    static final JavaPeer REACTOR_NETTY =
            new JavaPeer("reactor-netty", "ReactorNettyPeer", "reactor-netty-http", Set.of(Door.HTTP, Door.TCP));

    @Override
    public Side side() {
        return Side.JAVA_PEER;
    }

    @Override
    public String version() {
        Matcher file = Pattern.compile(library + "-([0-9][^/:]*)\\.jar").matcher(System.getProperty("java.class.path"));
        return file.find() ? library + " " + file.group(1) : name + " of unknown version";
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        List<String> command =
                new ArrayList<>(List.of(lab.jvmOfMillrace().java().toString()));
        command.addAll(lab.jvmOfMillrace().flagsForOthers());
        if (!jvmOptions.isBlank()) {
            command.addAll(List.of(jvmOptions.trim().split(" +")));
        }
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), "io.millrace.bench.peers." + program));
        Map<Door, Integer> ports = lab.ports(name, doors);
        command.add(Integer.toString(backendPort));
        command.add(Integer.toString(ports.get(Door.HTTP)));
        if (doors.contains(Door.TCP)) {
            command.add(Integer.toString(ports.get(Door.TCP)));
        }
        return lab.launchProxy(name, command, Map.of(), doors);
    }
}
