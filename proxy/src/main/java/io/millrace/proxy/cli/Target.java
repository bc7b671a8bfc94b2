package io.millrace.proxy.cli;

import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.Nearest;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.node.admin.OverrideRoutes.EndpointInPools;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What an operator steers: an endpoint or a zone, in one pool or in all, or something of a feature.
 *
 * @param pool empty for all
 * @param segments of its path in the admin API; only the name for something of a feature
 * @param other null for an endpoint or a zone
 */
record Target(Kind kind, String pool, List<String> segments, Drainable other) {

    enum Kind {
        ENDPOINT,
        ZONE,
        OTHER
    }

    private static final Pattern EXPLICIT = Pattern.compile("([a-z-]+)[:/](.+)");

    private static final Pattern ADDRESS = Pattern.compile("[^/]+:[0-9]+|unix:.+|[0-9.]+|\\[[^/]+]");

    /** Names that are suggested at most. */
    private static final int SUGGESTIONS = 3;

    /** Asks the node what {@code words} means. */
    static Target find(String words, AdminClient client) throws CommandFailure {
        int slash = words.indexOf('/');
        Answer pool = slash > 0 ? client.getOrNull(AdminClient.path("pools", words.substring(0, slash))) : null;
        Target inPool = pool == null ? null : inPoolOrNull(words, pool.as(PoolReport.class));
        if (inPool != null) {
            return inPool;
        }
        Target byAddress = byAddressOrNull("", words, client);
        if (byAddress == null && slash > 0) {
            byAddress = byAddressOrNull(words.substring(0, slash), words.substring(slash + 1), client);
        }
        if (byAddress != null) {
            return byAddress;
        }
        Answer status = client.statusWithoutRoutes();
        Map<Drainable, List<String>> others = new LinkedHashMap<>();
        for (Feature feature : Extensions.of(Feature.class)) {
            for (Drainable kind : feature.drainables()) {
                others.put(kind, kind.names(status));
            }
        }
        return of(words, status.as(StatusReport.class).pools(), others);
    }

    /** The endpoint with this address, also if it was removed lately. {@code pool} is empty for all pools. */
    private static Target byAddressOrNull(String pool, String address, AdminClient client) throws CommandFailure {
        Answer known =
                ADDRESS.matcher(address).matches() ? client.getOrNull(AdminClient.path("endpoints", address)) : null;
        if (known == null) {
            return null;
        }
        if (pool.isEmpty()) {
            return new Target(Kind.ENDPOINT, pool, List.of("endpoints", address), null);
        }
        return known.as(EndpointInPools.class).pools().stream()
                        .anyMatch(each -> each.pool().equals(pool))
                ? new Target(Kind.ENDPOINT, pool, List.of("pools", pool, "endpoints", address), null)
                : null;
    }

    /**
     * What {@code words} means: {@code pool/endpoint}, {@code pool/zone}, {@code zone}, or an endpoint alone where one pool has it.
     *
     * @param pools as the admin API tells them
     * @param others their names by kind; {@code link:NAME} always means a link, and its name alone does unless a zone has the same
     */
    static Target of(String words, List<PoolReport> pools, Map<Drainable, List<String>> others) throws CommandFailure {
        Map<String, Set<Target>> known = known(pools);
        List<String> kinds = new ArrayList<>(List.of("endpoint", "zone"));
        Matcher explicit = EXPLICIT.matcher(words);
        for (Drainable kind : others.keySet()) {
            others.get(kind).forEach(name -> known.putIfAbsent(name, Set.of(other(kind, name))));
            if (!known.containsKey(words)
                    && explicit.matches()
                    && explicit.group(1).equals(kind.word())) {
                return other(kind, explicit.group(2));
            }
            if (!others.get(kind).isEmpty()) {
                kinds.add(kind.word());
            }
        }
        Set<Target> meant = known.getOrDefault(words, Set.of());
        if (meant.size() == 1) {
            return meant.iterator().next();
        }
        List<String> near = meant.isEmpty()
                ? suggestions(words, known.keySet())
                : known.keySet().stream()
                        .filter(name -> name.endsWith("/" + words))
                        .limit(SUGGESTIONS)
                        .toList();
        String last = kinds.remove(kinds.size() - 1);
        String unknown = "no " + String.join(", ", kinds) + " or " + last + " is called ";
        String problem = meant.isEmpty() ? unknown : "several are called ";
        throw CommandFailure.misused(problem
                + words
                + (near.isEmpty()
                        ? " (expected: POOL/ENDPOINT, POOL/ZONE or ZONE; `ctl endpoints` lists them)"
                        : " (did you mean " + String.join(" or ", near) + "?)"));
    }

    private static Target other(Drainable kind, String name) {
        return new Target(Kind.OTHER, "", List.of(name), kind);
    }

    /** What {@code pool/endpoint} or {@code pool/zone} means in that pool; null unless it is one thing. */
    static Target inPoolOrNull(String words, PoolReport pool) {
        Set<Target> meant = known(List.of(pool)).getOrDefault(words, Set.of());
        return meant.size() == 1 ? meant.iterator().next() : null;
    }

    String path() {
        return other != null ? other.path(segments.getFirst()) : AdminClient.path(segments.toArray(String[]::new));
    }

    private static Map<String, Set<Target>> known(List<PoolReport> pools) {
        Map<String, Set<Target>> known = new LinkedHashMap<>();
        for (PoolReport pool : pools) {
            String poolName = pool.name();
            for (PoolReport.ZoneReport zone : pool.zones()) {
                String zoneName = zone.name();
                add(known, poolName + "/" + zoneName, Kind.ZONE, poolName, "pools", poolName, "zones", zoneName);
                add(known, zoneName, Kind.ZONE, "", "zones", zoneName);
                for (EndpointReport endpoint : zone.endpoints()) {
                    String name = endpoint.name();
                    add(known, poolName + "/" + name, Kind.ENDPOINT, poolName, "pools", poolName, "endpoints", name);
                    add(known, name, Kind.ENDPOINT, poolName, "pools", poolName, "endpoints", name);
                }
            }
        }
        return known;
    }

    private static void add(Map<String, Set<Target>> known, String name, Kind kind, String pool, String... path) {
        known.computeIfAbsent(name, unused -> new LinkedHashSet<>()).add(new Target(kind, pool, List.of(path), null));
    }

    /** Names that have the words in them, as those of a pool have its name; else the one that is spelled most alike. */
    static List<String> suggestions(String words, Set<String> names) {
        List<String> longer = names.stream()
                .filter(name -> name.contains(words))
                .limit(SUGGESTIONS)
                .toList();
        String nearest = longer.isEmpty() ? Nearest.of(words, names) : null;
        return nearest == null ? longer : List.of(nearest);
    }
}
