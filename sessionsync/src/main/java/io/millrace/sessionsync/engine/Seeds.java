package io.millrace.sessionsync.engine;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Addresses and host names at which members are looked for; a name stands for all its addresses.
 *
 * <p>Threading: {@link #addresses} belongs to one thread, which may wait for the system's resolver; any thread calls the others.
 * <br>Limits: {@link #MOST} addresses.
 * <br>Errors: a name that cannot be looked up keeps the addresses it had, so that parts of a cluster find each other without DNS too.
 */
final class Seeds {

    /** As many as a cluster has members, at most; more would make looking for members slow. */
    static final int MOST = 256;

    private static final Logger LOG = LoggerFactory.getLogger(Seeds.class);

    /** What knows the addresses of names. */
    interface Resolver {
        InetAddress[] addresses(String name) throws UnknownHostException;
    }

    private final Resolver resolver;
    private final Map<String, List<InetAddress>> lastKnown = new HashMap<>();
    private final Set<String> failing = new LinkedHashSet<>();
    private volatile List<InetSocketAddress> configured;
    private Consumer<Set<InetSocketAddress>> watcher = _ -> {};

    Seeds(Collection<InetSocketAddress> configured, Resolver resolver) {
        this.configured = List.copyOf(configured);
        this.resolver = resolver;
    }

    /** Reports the addresses, and the names that have none, now and after each lookup. Call it before the first. */
    void watch(Consumer<Set<InetSocketAddress>> next) {
        watcher = next;
        watcher.accept(Set.copyOf(configured));
    }

    /** Has others from now on. */
    void configure(Collection<InetSocketAddress> next) {
        configured = List.copyOf(next);
    }

    /** Whether there are names, of which the addresses may change. */
    boolean named() {
        return configured.stream().anyMatch(InetSocketAddress::isUnresolved);
    }

    /** All addresses as of now; a name that was never known has none. */
    Set<InetSocketAddress> addresses() {
        List<InetSocketAddress> present = configured;
        Set<String> names = present.stream()
                .filter(InetSocketAddress::isUnresolved)
                .map(InetSocketAddress::getHostString)
                .collect(Collectors.toSet());
        lastKnown.keySet().retainAll(names);
        failing.retainAll(names);
        names.forEach(this::lookUp);
        Set<InetSocketAddress> addresses = present.stream()
                .flatMap(each -> each.isUnresolved() ? known(each) : Stream.of(each))
                .distinct()
                .limit(MOST)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        Stream<InetSocketAddress> unknown =
                present.stream().filter(each -> each.isUnresolved() && !lastKnown.containsKey(each.getHostString()));
        watcher.accept(Stream.concat(addresses.stream(), unknown).collect(Collectors.toSet()));
        return addresses;
    }

    private Stream<InetSocketAddress> known(InetSocketAddress name) {
        return lastKnown.getOrDefault(name.getHostString(), List.of()).stream()
                .map(address -> new InetSocketAddress(address, name.getPort()));
    }

    private void lookUp(String name) {
        try {
            lastKnown.put(name, List.of(resolver.addresses(name)));
            failing.remove(name);
        } catch (UnknownHostException e) {
            if (failing.add(name)) {
                LOG.warn(
                        "cluster: peer {} cannot be looked up; {}",
                        name,
                        lastKnown.containsKey(name) ? "the addresses it had are used" : "it has no address as yet");
            }
        }
    }
}
