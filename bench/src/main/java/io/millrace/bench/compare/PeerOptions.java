package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** The options that add builds of HAProxy and nginx by path. */
@NullMarked
final class PeerOptions {
    @Option(names = "--haproxy", paramLabel = "NAME=PATH", description = "Another HAProxy program; may be repeated.")
    private Map<String, Path> haproxies = new LinkedHashMap<>();

    @Option(names = "--nginx", paramLabel = "NAME=PATH", description = "Another nginx program; may be repeated.")
    private Map<String, Path> nginxes = new LinkedHashMap<>();

    List<Contender> contenders() {
        List<Contender> peers = new ArrayList<>();
        haproxies.forEach((name, path) -> peers.add(new Peer(name, Peer.Kind.HAPROXY, program("--haproxy", path))));
        nginxes.forEach((name, path) -> peers.add(new Peer(name, Peer.Kind.NGINX, program("--nginx", path))));
        return peers;
    }

    private static String program(String option, Path path) {
        if (!Files.isRegularFile(path) || !Files.isExecutable(path)) {
            throw new CannotCompare(option + ": \"" + path + "\" (expected: an executable file)");
        }
        return path.toAbsolutePath().toString();
    }
}
