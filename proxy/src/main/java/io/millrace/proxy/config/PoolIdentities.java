package io.millrace.proxy.config;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pools of a configuration file by their servers, and the rule for which pool replaces which.
 *
 * <p>The servers of a pool are its listed addresses, its host names and its discovery source. Their order, zones and
 * weights do not count, nor do the addresses that a name or a source has at the moment.
 *
 * @param servers for each pool name in the order of the file, the hashes of its servers with spaces between them. It is
 *     stored, so its form must not change
 */
@NullMarked
public record PoolIdentities(Map<String, String> servers) {

    public static final PoolIdentities NONE = new PoolIdentities(Map.of());

    /** The settings of a feature that finds the endpoints of pools. */
    public interface Sources {
        /** What identifies the source of each pool that has one. */
        Map<String, String> identities();
    }

    public PoolIdentities {
        servers = Collections.unmodifiableMap(new LinkedHashMap<>(servers));
    }

    public static PoolIdentities of(Config file) {
        return NONE.edited(List.of(), Map.of(), file);
    }

    /** The identities of {@code next}, if these are those of {@code before}. Only changed pools are hashed. */
    public PoolIdentities next(Config before, Config next) {
        return edited(servers.isEmpty() ? List.of() : before.pools(), sources(before), next);
    }

    private PoolIdentities edited(List<PoolConfig> before, Map<String, String> sourcesBefore, Config file) {
        List<PoolConfig> pools = file.pools();
        Map<String, String> sources = sources(file);
        ListDiff edit = ListDiff.byIdentity(sources.equals(sourcesBefore) ? before : List.of(), pools);
        Map<String, String> changed = new HashMap<>();
        boolean same = edit.removedIndexes().equals(edit.addedIndexes()) && pools.size() == servers.size();
        for (int position : edit.addedIndexes().stream().toArray()) {
            PoolConfig pool = pools.get(position);
            String hashes = hashes(pool, sources.get(pool.name()));
            changed.put(pool.name(), hashes);
            same = same && pool.name().equals(before.get(position).name()) && hashes.equals(servers.get(pool.name()));
        }
        if (same) {
            return this;
        }
        Map<String, String> next = LinkedHashMap.newLinkedHashMap(pools.size());
        pools.forEach(pool -> next.put(pool.name(), changed.getOrDefault(pool.name(), servers.get(pool.name()))));
        return new PoolIdentities(next);
    }

    private static Map<String, String> sources(Config file) {
        Sources sources = file.find(Sources.class);
        return sources == null ? Map.of() : sources.identities();
    }

    private static String hashes(PoolConfig pool, @Nullable String source) {
        Set<String> listed = new TreeSet<>();
        pool.zones().forEach(zone -> zone.endpoints().forEach(endpoint -> listed.add(text(endpoint))));
        Optional.ofNullable(source).ifPresent(listed::add);
        return listed.stream().map(PoolIdentities::hash).collect(Collectors.joining(" "));
    }

    private static String hash(String server) {
        return Sha256.hex(server.getBytes(StandardCharsets.UTF_8)).substring(0, 12);
    }

    private static String text(EndpointConfig endpoint) {
        return endpoint.hostName() == null
                ? IpLiteral.textWithPort(endpoint.address())
                : endpoint.serverName() + ":" + endpoint.address().getPort();
    }

    public Set<String> names() {
        return servers.keySet();
    }

    /**
     * The pool of {@code next} that replaces each of these pools under another name.
     *
     * <p>A pool replaces another if it gains exactly the servers that the other gives up, and at least one of the two
     * names comes or goes. Several pools with the same servers pair up in the order of the files. Among the other names that
     * come and go, two pools pair up if they share at least half of their servers, and none with a third.
     */
    public Map<String, String> successorsIn(PoolIdentities next) {
        if (names().equals(next.names())) {
            // No name comes or goes.
            return new HashMap<>();
        }
        Map<String, Queue<String>> gained = new HashMap<>();
        next.servers.forEach((name, hash) -> {
            if (!hash.equals(servers.get(name))) {
                gained.computeIfAbsent(hash, _ -> new ArrayDeque<>()).add(name);
            }
        });
        Map<String, String> successors = new LinkedHashMap<>();
        servers.forEach((name, hash) -> {
            Queue<String> candidates = gained.get(hash);
            if (candidates != null && !hash.equals(next.servers.get(name))) {
                candidates.stream()
                        .filter(other -> !next.servers.containsKey(name) || !servers.containsKey(other))
                        .findFirst()
                        .ifPresent(other -> {
                            candidates.remove(other);
                            successors.put(name, other);
                        });
            }
        });
        addPartial(next, successors);
        return successors;
    }

    private void addPartial(PoolIdentities next, Map<String, String> successors) {
        Map<String, Set<String>> gone = byServer(next, successors.keySet());
        Map<String, Set<String>> added = next.byServer(this, Set.copyOf(successors.values()));
        for (String name : onlyHere(next, successors.keySet())) {
            List<String> heirs = poolsWithServersOf(name, added);
            if (heirs.size() == 1
                    && next.poolsWithServersOf(heirs.getFirst(), gone).size() == 1) {
                long common = hashes(name).filter(added::containsKey).count();
                if (2 * common
                        >= Math.max(
                                hashes(name).count(),
                                next.hashes(heirs.getFirst()).count())) {
                    successors.put(name, heirs.getFirst());
                }
            }
        }
    }

    private List<String> onlyHere(PoolIdentities other, Set<String> paired) {
        return names().stream()
                .filter(name -> !other.names().contains(name) && !paired.contains(name))
                .toList();
    }

    private Map<String, Set<String>> byServer(PoolIdentities other, Set<String> paired) {
        Map<String, Set<String>> pools = new HashMap<>();
        for (String name : onlyHere(other, paired)) {
            hashes(name)
                    .forEach(hash ->
                            pools.computeIfAbsent(hash, _ -> new HashSet<>()).add(name));
        }
        return pools;
    }

    /** Two at most. */
    private List<String> poolsWithServersOf(String name, Map<String, Set<String>> byServer) {
        return hashes(name)
                .flatMap(hash -> byServer.getOrDefault(hash, Set.of()).stream())
                .distinct()
                .limit(2)
                .toList();
    }

    private Stream<String> hashes(String pool) {
        return Stream.of(servers.getOrDefault(pool, "").split(" ", -1)).filter(hash -> !hash.isEmpty());
    }
}
