package io.millrace.healthcheck.outlier;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** What is known of one zone. Threading: the thread that decides. */
final class ZoneStanding {

    /** Bad endpoints that make a zone suspicious; one is an endpoint, not a zone. */
    private static final int FEWEST = 2;

    final String name;
    final Term term = new Term();
    final List<Standing> members = new ArrayList<>();
    int tier;

    private Suspicion suspicion;
    private Suspicion markedFor;

    ZoneStanding(String name) {
        this.name = name;
    }

    /** What speaks against the zone as a whole, as of the last look; null for nothing. */
    Suspicion suspicionOrNull() {
        return suspicion;
    }

    /**
     * Looks at the members, whose own suspicions are of this moment.
     *
     * <p>Why members with a good answer count against it: a zone whose network is gone gives no good answer to anybody, and
     * two broken endpoints among many are not a zone.
     */
    void look(long nowNanos) {
        suspicion = null;
        if (term.out()) {
            return;
        }
        List<Suspicion> bad = members.stream()
                .map(Standing::badThisWindowOrNull)
                .filter(Objects::nonNull)
                .toList();
        long good = members.stream()
                .filter(each -> each.badThisWindowOrNull() == null && each.ok() > 0)
                .count();
        if (good == 0 && bad.size() == 1) {
            bad = withEarlierEjections(bad.get(0));
        }
        if (bad.size() >= FEWEST && bad.size() >= good) {
            suspicion = together(bad, bad.size() + good, nowNanos);
        }
    }

    /** The last working endpoint has failed. Ejections from earlier windows fill the cap, so only the zone can go out. */
    private List<Suspicion> withEarlierEjections(Suspicion latest) {
        Stream<Suspicion> earlier = members.stream()
                .filter(each -> each.term.out() && each.badThisWindowOrNull() == null)
                .map(Standing::ejectedFor);
        return Stream.concat(Stream.of(latest), earlier).toList();
    }

    private static Suspicion together(List<Suspicion> bad, long telling, long nowNanos) {
        Suspicion worst = Collections.min(bad, Suspicion.WORST_FIRST);
        long longestNanos = bad.stream()
                .mapToLong(each -> nowNanos - each.sinceNanos())
                .max()
                .orElseThrow();
        String words =
                bad.size() + " of " + telling + " endpoints with traffic went bad together, one with " + worst.words();
        int path = bad.stream().allMatch(Suspicion::onOnePath) ? worst.path() : FailedPaths.ANY_PATH;
        return new Suspicion(worst.cause(), (double) bad.size() / telling, nowNanos - longestNanos, words, path);
    }

    void mark(long nowNanos, OutlierPolicy policy, SplittableRandom random) {
        term.begin(nowNanos, policy, random);
        markedFor = suspicion;
        suspicion = null;
        members.forEach(member -> member.absorbedByZone(nowNanos));
    }

    Suspicion markedFor() {
        return markedFor;
    }

    void clear(long nowNanos) {
        term.end(nowNanos);
        members.forEach(Standing::beginAnew);
    }

    /** Whether half of its members were seen to fail a probe since {@code sinceNanos}, and to pass again. */
    boolean cured(long sinceNanos) {
        long cured = members.stream()
                .filter(member -> member.probes.sawTheEndOf(sinceNanos))
                .count();
        return cured > 0 && cured * 2 >= members.size();
    }

    void resume(OngoingEjection ejection) {
        term.resume(ejection);
        markedFor = ejection.evidence();
    }
}
