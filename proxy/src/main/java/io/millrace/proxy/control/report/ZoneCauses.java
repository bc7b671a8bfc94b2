package io.millrace.proxy.control.report;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.control.report.PoolReport.ZoneReport;
import io.millrace.proxy.control.report.ProblemReport.ProblemAction;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The zones of all pools as causes: lost, drained or recovered. */
@NullMarked
final class ZoneCauses {

    private final Map<String, List<Part>> byZone = new LinkedHashMap<>();
    private final Map<String, List<Part>> byPool = new HashMap<>();

    private record Part(PoolReport pool, ZoneReport zone) {

        Topic topic(Kind kind) {
            return kind.of(pool.name(), zone.name());
        }

        /** Whether the pool loses clients, over nine tenths of them in this zone. */
        boolean losesClients() {
            OutcomeReport all = OutcomeReport.orNone(pool.recent());
            long here = zone.endpoints().stream()
                    .mapToLong(each -> OutcomeReport.orNone(each.recent()).unserved())
                    .sum();
            return all.manyUnserved() && 10 * here > 9 * all.unserved();
        }
    }

    ZoneCauses(List<PoolReport> pools) {
        for (PoolReport pool : pools) {
            List<Part> parts =
                    pool.zones().stream().map(zone -> new Part(pool, zone)).toList();
            byPool.put(pool.name(), parts);
            parts.forEach(part -> byZone.computeIfAbsent(part.zone().name(), name -> new ArrayList<>())
                    .add(part));
        }
    }

    /** For the flat list: a zone that is down in several pools can be drained in all of them at once. */
    List<ProblemReport> listed() {
        List<ProblemReport> found = new ArrayList<>();
        byZone.forEach((name, parts) -> {
            int down = down(parts).size();
            if (down > 1) {
                String text = "zone " + name + ": no available endpoint in " + down + " of " + parts.size() + " pools";
                found.add(ProblemReport.of("zone " + name, Severity.CRITICAL, text)
                        .offering("drain", null, name, null));
            }
        });
        return found;
    }

    /** For the summary, in place of {@link #listed}. A zone that works in most pools is no common cause. */
    List<ProblemReport> causes() {
        List<ProblemReport> found = new ArrayList<>();
        byZone.forEach((name, parts) -> {
            List<Part> down = down(parts);
            // Pools without zones share only the name of the default zone.
            boolean declared =
                    parts.stream().anyMatch(part -> part.pool().zones().size() > 1);
            if (declared && down.size() > 1 && 2 * down.size() >= parts.size()) {
                found.add(lost(down, null));
            } else {
                down.forEach(part -> found.add(lost(List.of(part), part.pool().name())));
            }
            List<Topic> waiting = parts.stream()
                    .filter(part -> part.pool().heldBack()
                            && part.zone().tier() == 0
                            && part.zone().available() > 0)
                    .map(part -> Kind.POOL_RECOVERED.of(part.pool().name()))
                    .toList();
            if (!waiting.isEmpty()) {
                String text = "zone " + name + ": recovered, and not all of its traffic has returned";
                found.add(ProblemReport.of("return " + name, Severity.RECOVERING, text)
                        .explaining(waiting));
            }
        });
        return found;
    }

    private static ProblemReport lost(List<Part> parts, @Nullable String pool) {
        Part first = parts.get(0);
        String zone = first.zone().name();
        EndpointReport example = first.zone().endpoints().stream()
                .filter(ZoneCauses::isWanted)
                .findFirst()
                .orElseThrow();
        boolean wholePool = pool != null && first.pool().zones().size() == 1;
        String subject =
                wholePool ? "pool " + pool : "zone " + zone + " of " + (pool == null ? parts.size() + " pools" : pool);
        List<Topic> explained = new ArrayList<>(topics(parts.stream(), Kind.ZONE_LOST));
        parts.stream()
                .filter(Part::losesClients)
                .forEach(part -> explained.add(Kind.CLIENTS_LOST.of(part.pool().name())));
        // An ejection may be older than the failed checks.
        Condition condition =
                example.health() == Health.DOWN ? Condition.ofHealth(example) : Condition.ofEndpoint(example);
        String text = subject + ": " + condition.words();
        ProblemAction drain = wholePool ? null : new ProblemAction("drain", pool, zone, null);
        return new ProblemReport(
                        "zone " + zone + (pool == null ? "" : " " + pool), Severity.CRITICAL, text, pool, drain)
                .survivable()
                .explaining(explained)
                .following(List.of(isDrilled(example) ? Topic.DRILL : first.topic(Kind.LINK_TO_ZONE_LOST)));
    }

    /** What an override takes out of service. */
    List<Topic> closedBy(OverrideReport override) {
        List<Part> parts = override.pool() == null ? byZone.get(override.zone()) : byPool.get(override.pool());
        boolean closes = Objects.equals(override.weight(), 0)
                || (override.state() != null && override.state() != AdminState.READY);
        if (parts == null || !closes) {
            return List.of();
        }
        return topics(
                parts.stream()
                        .filter(part -> override.zone() == null
                                || override.zone().equals(part.zone().name())),
                override.endpoint() == null ? Kind.ZONE_LOST : Kind.ZONE_WEAKENED);
    }

    /** Why some zones of a pool might not take their traffic, the likeliest first. */
    static List<Topic> suspects(PoolReport pool, Predicate<ZoneReport> which) {
        List<Topic> topics = new ArrayList<>(List.of(Kind.POOL_RECOVERED.of(pool.name())));
        for (Kind kind : List.of(Kind.ZONE_LOST, Kind.ZONE_WEAKENED)) {
            pool.zones().stream().filter(which).forEach(zone -> topics.add(kind.of(pool.name(), zone.name())));
        }
        if (pool.endpoints().stream().anyMatch(ZoneCauses::isDrilled)) {
            topics.add(Topic.DRILL);
        }
        return topics;
    }

    private static List<Topic> topics(Stream<Part> parts, Kind kind) {
        return parts.flatMap(part -> Stream.of(
                        part.topic(kind), Kind.POOL_WEAKENED.of(part.pool().name())))
                .toList();
    }

    private static List<Part> down(List<Part> parts) {
        return parts.stream().filter(part -> isDown(part.zone())).toList();
    }

    static boolean isDown(ZoneReport zone) {
        return zone.available() == 0 && zone.endpoints().stream().anyMatch(ZoneCauses::isWanted);
    }

    static boolean isDrilled(EndpointReport endpoint) {
        return Boolean.TRUE.equals(endpoint.drilled());
    }

    private static boolean isWanted(EndpointReport endpoint) {
        return endpoint.state() == AdminState.READY && endpoint.weight() > 0;
    }
}
