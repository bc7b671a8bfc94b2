package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tests, in rounds, whether other endpoints serve in time what one endpoint or zone does not. If the others are idle,
 * they get a few trials.
 *
 * <p>Threading: the health loop.
 * <br>Why rounds: the others are chosen for doing well, which may be luck. Only their later requests count.
 */
@NullMarked
final class Comparison {

    /** A request is late after this many times the others' median. */
    static final long FACTOR = 4;

    /** A shorter slowdown is a pause or a cold start. */
    private static final long LASTING_NANOS = TimeUnit.MILLISECONDS.toNanos(5_500);

    /** The queue of a well used endpoint makes responses somewhat late for many seconds, by chance. */
    private static final long MILD_LASTING_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** How long the others must have served in time. The rest of a lasting slowdown passes before trials begin. */
    private static final long CONTRAST_NANOS = TimeUnit.MILLISECONDS.toNanos(3_500);

    /** A slowdown that has lost no clients for this long is the usual speed, as when long polls get fewer events. */
    private static final long REPORTED_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long LONGEST_ROUND_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);
    private static final int FIRST_TRIALS = 3;
    private static final int MAX_TRIALS = 48;

    /** The log-likelihood ratio that equal endpoints reach by chance about once in ten million comparisons. */
    private static final double SIGNIFICANT = 14;

    /** The proof that endpoints are slow. */
    record Result(Lateness lateness, String reason) {}

    private final List<Trial> trials = new ArrayList<>();
    private List<History> others = List.of();

    /** What the round compares; null between rounds. */
    private @Nullable Kinds compared;

    /** The late kinds that used to be in time; null for none. It lasts while the suspicion does. */
    private @Nullable Kinds slowed;

    private long suspectedNanos;

    /** Since when the suspects have been late without a trial. */
    private long untestedNanos;

    private @Nullable ControlRequests controls;
    private int allowedTrials;
    private int rounds;
    private long beganNanos;
    private long pauseNanos;

    /** The others' latest median; -1 for none. */
    private long usualNanos = -1;

    Comparison(long nowNanos) {
        beganNanos = nowNanos - LONGEST_PAUSE_NANOS;
        suspectedNanos = beganNanos;
    }

    boolean running() {
        return compared != null;
    }

    /** Whether the suspects have become slow, and no request could be tried on the idle endpoints. */
    boolean slowAndUntested(long nowNanos) {
        return slowed != null
                && allowedTrials > 0
                && suspectedNanos - untestedNanos > LASTING_NANOS
                && suspectedNanos - untestedNanos < REPORTED_NANOS
                && nowNanos - suspectedNanos < LASTING_NANOS;
    }

    /** What makes a round worthwhile; null for nothing. */
    static @Nullable Lateness suspicion(List<History> group, long nowNanos) {
        return Lateness.find(group, Kinds.ALL, QUICK_NANOS, Sample.LATE_NANOS, any -> true, nowNanos);
    }

    /** Begins a round, unless it needs trials and an earlier round has recently explained the same lateness. */
    void begin(Lateness suspicion, List<History> serving, boolean mayDivert, long nowNanos) {
        long sinceNanos = suspicion.sinceNanos();
        List<History> rest = new ArrayList<>(serving);
        rest.removeAll(new HashSet<>(suspicion.members()));
        List<History> well = rest.stream()
                .filter(each -> each.excessLate(sinceNanos, Sample.LATE_NANOS, nowNanos) <= 0)
                .toList();
        boolean idle =
                4 * History.since(well, sinceNanos).size() < suspicion.late().size();
        boolean diverts = idle && mayDivert && !well.isEmpty();
        Kinds changed = suspicion.formerlyInTime(diverts ? beganNanos : nowNanos - LONGEST_ROUND_NANOS);
        boolean fresh = nowNanos - suspectedNanos > LONGEST_ROUND_NANOS;
        slowed = changed != null || fresh ? changed : slowed;
        untestedNanos = nowNanos - suspectedNanos > ROUND_NANOS ? nowNanos : untestedNanos;
        suspectedNanos = nowNanos;
        if (changed != null) {
            pauseNanos = 0;
            rounds = 0;
        }
        if (rest.isEmpty() || (diverts && nowNanos - beganNanos < pauseNanos && !worsened(suspicion, nowNanos))) {
            untestedNanos = nowNanos;
            return;
        }
        others = diverts ? nextZone(well) : idle ? rest : well;
        compared = changed == null ? suspicion.kinds() : changed;
        controls =
                suspicion.mostly(sample -> sample.sticky) ? new ControlRequests(suspicion.members(), compared) : null;
        allowedTrials = !diverts ? 0 : changed == null ? FIRST_TRIALS : MAX_TRIALS / 2;
        beganNanos = nowNanos;
    }

    private boolean worsened(Lateness suspicion, long nowNanos) {
        long lateNanos = Math.max(Sample.LATE_NANOS, FACTOR * usualNanos);
        return lateNanos > Sample.LATE_NANOS
                && Lateness.find(suspicion.members(), Kinds.ALL, 2 * usualNanos, lateNanos, any -> true, nowNanos)
                        != null;
    }

    /** The zones take turns in the order of their tiers, because the first may be slow too. */
    private List<History> nextZone(List<History> candidates) {
        List<String> zones = candidates.stream()
                .sorted(Comparator.comparingInt(each -> each.tier))
                .map(each -> each.zone)
                .distinct()
                .toList();
        String zone = zones.get(rounds++ % zones.size());
        return candidates.stream().filter(each -> each.zone.equals(zone)).toList();
    }

    /** Continues the round, and adds the trials that it wants to {@code wanted}. Returns null while there is no proof. */
    @Nullable
    Result advance(List<History> group, Set<History> serving, boolean sheds, List<Trial> wanted, long nowNanos) {
        Kinds round = Objects.requireNonNull(compared);
        if (suspicion(group, nowNanos) != null) {
            suspectedNanos = nowNanos;
        }
        if (trials.stream().anyMatch(trial -> trial.taken.get())) {
            untestedNanos = nowNanos;
        }
        others = others.stream().filter(serving::contains).toList();
        List<Sample> elsewhere = History.since(others, beganNanos);
        trials.forEach(trial -> elsewhere.add(trial.sample()));
        elsewhere.removeIf(sample -> sample.state == Sample.State.UNSENT
                || !round.contains(sample.kind)
                || nowNanos - sample.sentNanos < Sample.LATE_NANOS
                || (sample.state == Sample.State.UNANSWERED && sample.waitedNanos(nowNanos) < QUICK_NANOS));
        usualNanos = Sample.medianNanos(elsewhere);

        // A limit lets the latency of a saturated endpoint double.
        boolean limited = group.stream().anyMatch(each -> each.pressure != PoolSampler.Pressure.NONE);
        boolean saturated = limited && Sample.medianNanos(History.since(group, nowNanos - 2 * ROUND_NANOS)) >= 0;
        long lateNanos = Math.max(Sample.LATE_NANOS, (saturated ? 2 : 1) * FACTOR * usualNanos);
        long quickNanos = Math.max(QUICK_NANOS / 2, 2 * usualNanos);
        Kinds kinds = usualNanos < 0 || others.isEmpty() ? null : round.mostlyServed(elsewhere, lateNanos, 1);
        boolean promising =
                kinds != null && Lateness.find(group, kinds, quickNanos, lateNanos, any -> true, nowNanos) != null;

        if (kinds != null && promising) {
            elsewhere.removeIf(sample -> nowNanos - sample.sentNanos < lateNanos);
            Predicate<Lateness> proves = found -> lasts(found, limited, lateNanos, nowNanos)
                    && !found.recovered(quickNanos)
                    && !found.servedOthersMeanwhile(quickNanos, nowNanos)
                    && (controls == null || controls.confirm(elsewhere, lateNanos, nowNanos))
                    && differs(found, elsewhere, lateNanos)
                    && coincides(found, lateNanos, sheds && slowed != null, nowNanos);
            Lateness proof = Lateness.find(group, kinds, quickNanos, lateNanos, proves, nowNanos);
            if (proof != null) {
                end();
                pauseNanos = 0;
                return new Result(proof, reason(proof, lateNanos));
            }
        }
        if (controls != null) {
            controls.offer(wanted, lateNanos, nowNanos);
        }
        if (others.isEmpty() || nowNanos - beganNanos > (promising ? LONGEST_ROUND_NANOS : ROUND_NANOS)) {
            end();
        } else if (allowedTrials > 0 && !quickAgain(group, round, lateNanos, nowNanos)) {
            SuspectClients clients = new SuspectClients(group, slowed, sheds, nowNanos);
            offer(new Trial.Terms(round, clients, beganNanos, true), promising ? MAX_TRIALS : allowedTrials, wanted);
        }
        return null;
    }

    /** Whether the suspects' latest requests were all quick. A trial would then divert a client for nothing. */
    private static boolean quickAgain(List<History> group, Kinds kinds, long lateNanos, long nowNanos) {
        return History.since(group, nowNanos - ROUND_NANOS).stream()
                        .filter(sample -> kinds.contains(sample.kind))
                        .filter(sample -> sample.servedWithin(lateNanos) || sample.waitedNanos(nowNanos) > lateNanos)
                        .sorted(Comparator.comparingLong(sample -> nowNanos - sample.sentNanos))
                        .limit(FIRST_TRIALS)
                        .filter(sample -> sample.servedWithin(lateNanos / 2))
                        .count()
                == FIRST_TRIALS;
    }

    /** A limit, or clients that wait, may keep all further requests from a slow endpoint. */
    private static boolean lasts(Lateness found, boolean limited, long lateNanos, long nowNanos) {
        long lastedNanos = found.spanNanos() + lateNanos;
        if (limited || found.mostly(sample -> sample.state == Sample.State.WAITING)) {
            lastedNanos = Math.max(lastedNanos, nowNanos - found.sinceNanos() - Sample.LATE_NANOS);
        }
        boolean mild = found.mostly(sample -> sample.servedWithin(3 * lateNanos));
        return lastedNanos >= (mild ? MILD_LASTING_NANOS : LASTING_NANOS);
    }

    /** Whether the suspects were still late when the others served in time. If not, all may have recovered together. */
    private boolean coincides(Lateness found, long lateNanos, boolean sheds, long nowNanos) {
        List<Sample> elsewhere = History.since(others, found.sinceNanos());
        trials.forEach(trial -> elsewhere.add(trial.sample()));
        elsewhere.removeIf(
                sample -> sample.state == Sample.State.UNSENT || !found.kinds().contains(sample.kind));
        long wellNanos = Sample.mostlyInTimeForNanos(elsewhere, lateNanos, nowNanos);
        long lateBefore = elsewhere.stream()
                .filter(sample -> nowNanos - sample.sentNanos > wellNanos && sample.waitedNanos(nowNanos) > lateNanos)
                .count();
        // After a shared slowdown, the endpoints that had the traffic must first finish their old requests.
        boolean shared = pauseNanos > 0 || lateBefore >= FIRST_TRIALS;
        return wellNanos >= (shared ? ROUND_NANOS : CONTRAST_NANOS)
                && found.continuedAfter(nowNanos - wellNanos, lateNanos, sheds && wellNanos >= ROUND_NANOS);
    }

    private void offer(Trial.Terms round, int most, List<Trial> wanted) {
        trials.removeIf(trial -> !trial.taken.getAndSet(true));
        for (int i = 0; i < FIRST_TRIALS && trials.size() < most; i++) {
            Trial trial = new Trial(others.get(trials.size() % others.size()).sampler, round);
            trials.add(trial);
            wanted.add(trial);
        }
    }

    void end() {
        if (trials.stream().anyMatch(trial -> trial.taken.get())) {
            pauseNanos = Math.min(LONGEST_PAUSE_NANOS, Math.max(ROUND_NANOS, 2 * pauseNanos));
        }
        compared = null;
        others = List.of();
        trials.clear();
    }

    /** A G-test of the two shares of late requests, of which the others' must be at most half. */
    private static boolean differs(Lateness here, List<Sample> elsewhere, long lateNanos) {
        long inTime = elsewhere.stream()
                .filter(sample -> sample.servedWithin(lateNanos))
                .count();
        long late = elsewhere.size() - inTime;
        long lateHere = here.late().size();
        double ratio = logLikelihood(lateHere, here.inTime())
                + logLikelihood(late, inTime)
                - logLikelihood(lateHere + late, here.inTime() + inTime);
        return ratio >= SIGNIFICANT && 2 * late * (lateHere + here.inTime()) <= lateHere * elsewhere.size();
    }

    private static double logLikelihood(long late, long inTime) {
        double all = (double) late + inTime;
        return late == 0 || inTime == 0 ? 0 : late * Math.log(late / all) + inTime * Math.log(inTime / all);
    }

    private String reason(Lateness proof, long lateNanos) {
        return proof.late().size() + " of " + (proof.late().size() + proof.inTime()) + " sampled requests"
                + (proof.members().size() > 1 ? " to its zone" : "") + " waited over "
                + TimeUnit.NANOSECONDS.toMillis(lateNanos) + " ms; other endpoints take "
                + Math.max(1, TimeUnit.NANOSECONDS.toMillis(usualNanos)) + " ms";
    }
}
