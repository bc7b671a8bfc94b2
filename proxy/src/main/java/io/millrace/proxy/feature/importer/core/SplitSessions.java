package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the pools between which the source keeps a client on one server, as passive FTP needs across its ports.
 * In Millrace, each pool has its own table and cookie signature, and its hash includes the endpoints' ports.
 */
@NullMarked
public final class SplitSessions {

    /** A pool that sticks because of a line. Without a store, it hashes. */
    private record Member(Directive line, @Nullable Object store, Mapping pool) {}

    private final List<Member> members = new ArrayList<>();

    SplitSessions() {}

    /** Notes that the source has one session for all the pools with an equal {@code store}, such as a stick table. */
    public void stored(Directive line, Object store, Mapping pool) {
        members.add(new Member(line, store, pool));
    }

    /** Notes that the source hashes a key to a server's position, and so alike wherever it lists the same hosts. */
    public void hashed(Directive line, Mapping pool) {
        members.add(new Member(line, null, pool));
    }

    void report(List<Mapping> listeners, Translation out) {
        Map<Object, List<Member>> groups = new LinkedHashMap<>();
        for (Member member : members) {
            Object group = group(member);
            if (group != null && endpoints(member.pool()).size() != 1) {
                groups.computeIfAbsent(group, key -> new ArrayList<>()).add(member);
            }
        }
        for (List<Member> group : groups.values()) {
            Set<String> pools = group.stream()
                    .map(member -> Translation.nameOf(member.pool()))
                    .collect(Collectors.toSet());
            // Pools with the same endpoints hash alike.
            boolean apart = group.get(0).store() != null
                    || group.stream()
                                    .map(member -> endpoints(member.pool()))
                                    .distinct()
                                    .count()
                            > 1;
            if (apart && pools.size() > 1) {
                String text = pools.size() + " pools" + ports(listeners, pools)
                        + " each choose a server, so one client can reach several; if it must stay on one, use one"
                        + " pool whose endpoints have no port, or replace their affinity and hash with balance: first-available";
                group.forEach(member -> out.needsAction(member.line(), text));
            }
        }
    }

    /** Null if a later line has replaced the hash. */
    private static @Nullable Object group(Member member) {
        if (member.store() != null) {
            return member.store();
        }
        List<String> hosts = endpoints(member.pool()).stream()
                .map(address -> address.replaceFirst(":[0-9]+$", ""))
                .toList();
        return member.pool().get("hash") instanceof Mapping hash && !hosts.isEmpty()
                ? List.of(String.valueOf(hash.get("on")), hosts)
                : null;
    }

    private static List<String> endpoints(Mapping pool) {
        return pool.withParts("zones")
                .flatMap(part -> Mapping.items(part.get("endpoints")))
                .map(endpoint -> String.valueOf(endpoint instanceof Mapping keys ? keys.get("address") : endpoint))
                .toList();
    }

    /** Such as " for ports 21, 3000-3009"; "" if no listener with a known port uses the pools. */
    private static String ports(List<Mapping> listeners, Set<String> pools) {
        SortedSet<Integer> ports = listeners.stream()
                .filter(listener ->
                        listener.withParts("routes").anyMatch(part -> pools.contains(String.valueOf(part.get("pool")))))
                .flatMap(listener -> Mapping.items(listener.get("bind")))
                .map(String::valueOf)
                .filter(address -> address.matches("(?!unix:).*:[0-9]{1,5}(-[0-9]{1,5})?"))
                .map(address -> address.substring(address.lastIndexOf(':') + 1).split("-", -1))
                .flatMap(ends -> IntStream.rangeClosed(
                                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .boxed())
                .collect(Collectors.toCollection(TreeSet::new));
        List<String> ranges = new ArrayList<>();
        for (int port : ports) {
            if (!ports.contains(port - 1)) {
                int last = port;
                while (ports.contains(last + 1)) {
                    last++;
                }
                ranges.add(last == port ? String.valueOf(port) : port + "-" + last);
            }
        }
        return ports.isEmpty() ? "" : (ports.size() == 1 ? " for port " : " for ports ") + String.join(", ", ranges);
    }
}
