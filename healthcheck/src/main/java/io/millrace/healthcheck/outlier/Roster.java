package io.millrace.healthcheck.outlier;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.outlier.Decision.Cause;
import io.millrace.healthcheck.outlier.OutlierDetector.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** The endpoints and zones of one pool with what is known of them. Threading: the thread that decides. */
final class Roster {

    private List<Standing> standings = List.of();
    private List<ZoneStanding> zones = List.of();

    /** Takes over the endpoints of a configuration; those with a name and traffic as before are the same. */
    void arrange(ListDiff diff, IntFunction<Member> members) {
        Map<String, Standing> before = new HashMap<>();
        diff.removed(standings).forEach(each -> before.put(each.name, each));
        Map<String, ZoneStanding> byName = new HashMap<>();
        for (ZoneStanding zone : zones) {
            byName.put(zone.name, zone);
            zone.members.clear();
        }
        LatencyDelta.Scratch scratch = new LatencyDelta.Scratch();
        standings = diff.carry(standings, index -> {
            Member member = members.apply(index);
            Standing standing = before.get(member.name());
            if (standing == null || standing.traffic != member.traffic()) {
                standing = new Standing(member.name(), member.traffic());
                standing.turnWindow(scratch);
            }
            standing.zone = byName.computeIfAbsent(member.zone(), ZoneStanding::new);
            standing.zone.tier = member.tier();
            return standing;
        });
        List<ZoneStanding> used = new ArrayList<>();
        for (int index = 0; index < standings.size(); index++) {
            Standing standing = standings.get(index);
            standing.index = index;
            if (standing.zone.members.isEmpty()) {
                used.add(standing.zone);
            }
            standing.zone.members.add(standing);
        }
        zones = List.copyOf(used);
    }

    boolean has(Standing standing) {
        return standing.index < standings.size() && standings.get(standing.index) == standing;
    }

    List<Standing> standings() {
        return standings;
    }

    Collection<ZoneStanding> zones() {
        return zones;
    }

    /** Ends the window of everybody; what it held can be read until the next one ends, or somebody peeks. */
    void turnWindow() {
        LatencyDelta.Scratch scratch = new LatencyDelta.Scratch();
        standings.forEach(standing -> standing.turnWindow(scratch));
    }

    /** Compares endpoints with the others of their tier. */
    void compareLatencies(OutlierPolicy policy) {
        standings.stream()
                .collect(Collectors.groupingBy(
                        each -> each.zone.tier, Collectors.mapping(each -> each.slowness, Collectors.toList())))
                .values()
                .forEach(siblings -> Slowness.compare(siblings, policy));
    }

    /** Whom to eject, the worst first. A ratio counts only beside enough others of whom one can tell. */
    List<Standing> suspects(OutlierPolicy policy) {
        long telling = standings.stream()
                .filter(each -> each.requests() >= policy.failureMinRequests())
                .count();
        return standings.stream()
                .filter(each -> each.suspicionOrNull() != null)
                .filter(each ->
                        each.suspicionOrNull().cause() != Cause.FAILURE_RATIO || telling >= policy.minSiblings())
                .sorted(Comparator.comparing(Standing::suspicionOrNull, Suspicion.WORST_FIRST))
                .toList();
    }
}
