package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The peers that {@code bench/install-peers.sh} installs into {@code directory}. */
@NullMarked
public record CurrentPeers(Path directory) {
    static final List<String> NAMES = List.of("haproxy-current", "nginx-current", "nginx-h3");

    public static CurrentPeers ofThisUser() {
        String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        return new CurrentPeers(Path.of(cache.isEmpty() ? System.getenv("HOME") + "/.cache" : cache, "millrace-ci"));
    }

    boolean isInstalled(String name) {
        return Files.isExecutable(program(name));
    }

    /** The peer with one of {@link #NAMES}. Errors: {@link CannotCompare} if it is not installed. */
    Contender named(String name) {
        String program = installed(name);
        return switch (name) {
            case "haproxy-current" -> new Peer(name, Peer.Kind.HAPROXY, program);
            case "nginx-current" -> new Peer(name, Peer.Kind.NGINX, program);
            case "nginx-h3" -> new Peer(name, Peer.Kind.NGINX_FOR_HTTP3, program);
            default -> throw new IllegalArgumentException("name: " + name + " (expected: one of " + NAMES + ")");
        };
    }

    /** The path of a peer's program. Errors: {@link CannotCompare} if it is not installed. */
    public String installed(String name) {
        if (!isInstalled(name)) {
            throw new CannotCompare("missing: " + program(name) + "; run bench/install-peers.sh");
        }
        return program(name).toString();
    }

    private Path program(String name) {
        return directory.resolve(name.replace("-current", "")).resolve("bin").resolve(name.replaceAll("-.*", ""));
    }
}
