package io.millrace.healthcheck.outlier;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.outlier.Decision.Cause;
import io.millrace.healthcheck.outlier.Decision.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * The judge of one pool's live traffic: which endpoints are ejected, which zones are marked, and when they return.
 *
 * <p>Everyday picture: a foreman who looks every few seconds at what each machine of a row has turned out. One that spoils
 * piece after piece he stops at once; one that is far behind the others he watches for a while first. He never stops more
 * than a few, because the work has to be done, and when a whole row goes bad he looks for the fault in the row.
 *
 * <p>Threading: the thread that decides. Time: instants are arguments, of a monotonic clock in nanoseconds, which is that of
 * {@link Traffic}.
 * <br>Limits: of a pool's endpoints at most {@code maxPercent} are out by themselves, but always one may be; never the last
 * one that serves, and never the last zone in which one serves. When those who were left fail, who is out returns.
 * Failures on one request path eject an endpoint, or mark a zone, only while the rest of its tier can serve that path.
 */
public final class OutlierDetector {

    /**
     * An endpoint of the pool.
     *
     * @param name unique in the pool; the same name with the same traffic is the same endpoint, whose state is kept
     * @param tier failover priority: only endpoints of one tier are compared in latency, as the next one may be far away
     */
    public record Member(String name, String zone, int tier, Traffic traffic) {}

    /*
     * Traffic is judged in windows. At the end of each one, in this order:
     *
     *   1. every endpoint is looked at by itself (failures in a row, failure ratio) and beside its tier (latency);
     *   2. a zone is suspicious when at least two of its endpoints are, and no fewer than have given a good answer.
     *      It is marked if another zone, not suspicious itself, has an endpoint that serves. What all zones have in common
     *      is not a zone's fault, and moving traffic would not help;
     *   3. the suspicious endpoints of other zones are ejected, the worst first, as far as the cap goes.
     *
     * Failures in a row are urgent: the endpoint is ejected as soon as they are reported, and zones are looked at again, at
     * most every tenth of a second since that is a look at everybody. An ejection that turns out within its window to be the
     * zone's fault is withdrawn: it counts neither for the cap nor for how long the next one lasts.
     *
     * An early end comes from probes that failed and pass again, only for the first ejection (who was let back and failed
     * again stays for its time), only after a tenth of the time (a probe may pass between two crashes), and not for latency,
     * which probes do not measure.
     */
    private static final long ZONE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int EARLIEST_END_PART = 10;

    private final Siblings siblings;
    private final SplittableRandom random;
    private final Roster roster = new Roster();
    private final List<Standing> outAlone = new ArrayList<>();
    private final Servers servers = new Servers(this::serves);
    private final TierAlternatives alternatives = new TierAlternatives(roster, this::serves);
    private OutlierPolicy policy;
    private long windowBeganNanos;
    private long windowNanos;
    private boolean deaf;
    private boolean zonesDue;
    private long zonesLookedAtNanos;

    /** @param seed of the jitter of returns, and of the first window's length, so that pools do not all look at once */
    public OutlierDetector(long seed, Siblings siblings) {
        this.random = new SplittableRandom(seed);
        this.siblings = siblings;
    }

    /**
     * Takes over a configuration; what is known of endpoints that stay is kept.
     *
     * @param next null for no ejections: who is out returns
     * @param diff from the last endpoints to those that indexes refer to from now on; it keeps none if the policy changes
     * @param members gives each endpoint that it adds, by index
     */
    public List<Decision> apply(OutlierPolicy next, ListDiff diff, IntFunction<Member> members, long nowNanos) {
        List<Decision> decisions = next == null ? returnAll("ejection is off", nowNanos) : List.of();
        boolean first = policy == null;
        if (roster.standings().isEmpty() && first) {
            windowBeganNanos = nowNanos;
        }
        policy = next;
        boolean wasAlone = roster.standings().size() < 2;
        roster.arrange(diff, members);
        boolean alone = roster.standings().size() < 2;
        servers.forget();
        outAlone.removeIf(each -> !roster.has(each));
        outAlone.sort(Comparator.comparingInt(each -> each.index));
        for (Standing each : alone == wasAlone ? diff.added(roster.standings()) : roster.standings()) {
            each.traffic.countsLatencies = next != null && !alone;
            each.traffic.urgentAfter(
                    next == null ? 0 : next.consecutiveGatewayFailures(),
                    next == null ? 0 : next.consecutiveAppFailures());
        }
        if (next != null && first) {
            beginWindow(nowNanos);
            zonesLookedAtNanos = nowNanos;
            windowNanos -= random.nextLong(windowNanos);
        }
        return decisions;
    }

    /** Ends all ejections, and discards what traffic has seen until now. */
    public List<Decision> restart(String words, long nowNanos) {
        if (policy != null) {
            discardWindow(nowNanos);
        }
        return returnAll(words, nowNanos);
    }

    private List<Decision> returnAll(String words, long nowNanos) {
        List<Decision> decisions = new ArrayList<>();
        new ArrayList<>(outAlone).forEach(each -> decisions.add(giveBack(each, words, nowNanos)));
        roster.zones().stream()
                .filter(zone -> zone.term.out())
                .forEach(zone -> decisions.add(clear(zone, words, nowNanos)));
        return decisions;
    }

    private void beginWindow(long nowNanos) {
        ErrorMix.turnWindows(
                roster.standings().stream().map(each -> each.errors).toList(), nowNanos - windowBeganNanos);
        windowBeganNanos = nowNanos;
        windowNanos = policy.window().toNanos();
        roster.standings().forEach(Standing::closeWindow);
    }

    /**
     * This process itself stood still: what was seen in this window says nothing of anybody, and neither does the next one,
     * in which what timed out elsewhere meanwhile is still coming in.
     */
    public void stalled(long nowNanos) {
        if (policy != null) {
            discardWindow(nowNanos);
            deaf = true;
        }
    }

    private void discardWindow(long nowNanos) {
        roster.turnWindow();
        roster.standings().forEach(each -> each.traffic.forgetStreaks());
        zonesDue = false;
        deaf = false;
        beginWindow(nowNanos);
    }

    /** Failures in a row were reported. Zones are looked at by the next {@link #advance}. */
    public List<Decision> urgent(int member, long nowNanos) {
        Standing standing = roster.standings().get(member);
        if (policy == null || deaf || standing.out() || !siblings.well(member)) {
            return List.of();
        }
        suspect(standing, Suspicion.inARowOrNull(standing.traffic, policy), nowNanos);
        if (standing.suspicionOrNull() == null) {
            return List.of();
        }
        zonesDue = true;
        List<Decision> decisions = new ArrayList<>();
        eject(List.of(standing), decisions, nowNanos);
        return decisions;
    }

    /** An operator gives traffic to an endpoint again that had none: it is not judged by what it failed before. */
    public void reopened(int member) {
        roster.standings().get(member).beginAnew();
    }

    /** A probe of the endpoint has passed or failed. */
    public List<Decision> probed(int member, boolean passed, long nowNanos) {
        Standing standing = roster.standings().get(member);
        standing.probes.result(passed, nowNanos);
        if (policy == null || !passed) {
            return List.of();
        }
        if (!siblings.well(member)) {
            // Nobody judged it by what it failed until now, as in a panic, and nobody is to do so once it is well.
            standing.beginAnew();
        }
        List<Decision> decisions = new ArrayList<>();
        ZoneStanding zone = standing.zone;
        if (standing.term.out()
                && mayEndEarly(standing.term, standing.ejectedFor(), nowNanos)
                && standing.probes.sawTheEndOf(beforeTrouble(standing.ejectedFor()))) {
            decisions.add(giveBack(standing, "its probe failed and passes again", nowNanos));
        }
        if (zone.term.out()
                && mayEndEarly(zone.term, zone.markedFor(), nowNanos)
                && standing.probes.sawTheEndOf(beforeTrouble(zone.markedFor()))
                && zone.cured(beforeTrouble(zone.markedFor()))) {
            decisions.add(clear(zone, "probes of its endpoints failed and pass again", nowNanos));
        }
        return decisions;
    }

    private static boolean mayEndEarly(Term term, Suspicion suspicion, long nowNanos) {
        return suspicion.cause() != Cause.LATENCY
                && term.times() == 1
                && nowNanos - term.beganNanos() >= term.lastingNanos() / EARLIEST_END_PART;
    }

    /** A probe may see a trouble up to one window before traffic does. */
    private long beforeTrouble(Suspicion suspicion) {
        return suspicion.sinceNanos() - policy.window().toNanos();
    }

    /** Does what has become due: returns, the end of a window, a look at zones after urgent news. */
    public List<Decision> advance(long nowNanos) {
        if (policy == null) {
            return List.of();
        }
        servers.forget();
        List<Decision> decisions = new ArrayList<>();
        returnDue(decisions, nowNanos);
        if (onlyThoseWhoAreOutCouldServe()) {
            returnThemAll(decisions, nowNanos);
        }
        if (nowNanos - windowBeganNanos >= windowNanos) {
            if (deaf) {
                discardWindow(nowNanos);
            } else {
                endWindow(decisions, nowNanos);
            }
        } else if (zonesDue && nowNanos - zonesLookedAtNanos >= ZONE_PAUSE_NANOS) {
            for (Standing standing : roster.standings()) {
                standing.peek();
                suspect(standing, Suspicion.inARowOrNull(standing.traffic, policy), nowNanos);
            }
            lookAtZones(decisions, nowNanos);
        }
        return decisions;
    }

    private void returnDue(List<Decision> decisions, long nowNanos) {
        for (int i = outAlone.size() - 1; i >= 0; i--) {
            if (outAlone.get(i).term.leftNanos(nowNanos) <= 0) {
                decisions.add(giveBack(outAlone.get(i), "the ejection has expired", nowNanos));
            }
        }
        for (ZoneStanding zone : roster.zones()) {
            if (zone.term.out() && zone.term.leftNanos(nowNanos) <= 0) {
                decisions.add(clear(zone, "the ejection has expired", nowNanos));
            }
        }
    }

    /* Whoever was good enough to be left when others went out may be gone since. */
    private boolean onlyThoseWhoAreOutCouldServe() {
        return anyOut()
                && roster.standings().stream().noneMatch(this::serves)
                && roster.standings().stream().anyMatch(this::couldServe);
    }

    /** Whether an endpoint or a zone is ejected. */
    public boolean anyOut() {
        return !outAlone.isEmpty() || roster.zones().stream().anyMatch(zone -> zone.term.out());
    }

    private void returnThemAll(List<Decision> decisions, long nowNanos) {
        for (int i = outAlone.size() - 1; i >= 0; i--) {
            if (couldServe(outAlone.get(i))) {
                decisions.add(giveBack(outAlone.get(i), "no other endpoint can serve", nowNanos));
            }
        }
        for (ZoneStanding zone : roster.zones()) {
            if (zone.term.out() && zone.members.stream().anyMatch(this::couldServe)) {
                decisions.add(clear(zone, "no other endpoint can serve", nowNanos));
            }
        }
    }

    /**
     * Ends the ejections for failures on one path in tiers where no other endpoint serves any more. To be called before traffic is
     * shared out between tiers.
     */
    public List<Decision> returnLastOfTiers(long nowNanos) {
        if (!anyOut()) {
            return List.of();
        }
        List<Decision> decisions = new ArrayList<>();
        for (Standing standing : roster.standings()) {
            if (standing.outForOnePath() && couldServe(standing) && !alternatives.anyServes(standing.zone.tier)) {
                String words = "no other endpoint of its tier serves";
                decisions.add(
                        standing.zone.term.out()
                                ? clear(standing.zone, words, nowNanos)
                                : giveBack(standing, words, nowNanos));
            }
        }
        return decisions;
    }

    private Decision giveBack(Standing standing, String words, long nowNanos) {
        long sinceNanos = standing.term.beganNanos();
        standing.term.end(nowNanos);
        standing.beginAnew();
        outAlone.remove(standing);
        return new Decision(
                Kind.RETURNED, standing.index, standing.zone.name, null, words, sinceNanos, standing.term.times(), 0);
    }

    private static Decision clear(ZoneStanding zone, String words, long nowNanos) {
        long sinceNanos = zone.term.beganNanos();
        zone.clear(nowNanos);
        return new Decision(Kind.ZONE_CLEARED, -1, zone.name, null, words, sinceNanos, zone.term.times(), 0);
    }

    private void endWindow(List<Decision> decisions, long nowNanos) {
        roster.turnWindow();
        roster.compareLatencies(policy);
        for (Standing standing : roster.standings()) {
            suspect(standing, suspicionOrNull(standing, nowNanos), nowNanos);
        }
        lookAtZones(decisions, nowNanos);
        eject(roster.suspects(policy), decisions, nowNanos);
        beginWindow(nowNanos);
    }

    private void suspect(Standing standing, Suspicion suspicionOrNull, long nowNanos) {
        long slowSinceNanos =
                nowNanos - policy.latencyWindows() * policy.window().toNanos();
        boolean suspected = suspicionOrNull != null
                && !standing.out()
                && siblings.well(standing.index)
                && !siblings.spared(standing.index, suspicionOrNull.cause(), slowSinceNanos, nowNanos)
                && ejectionHelps(standing, suspicionOrNull, nowNanos);
        standing.suspect(suspected ? suspicionOrNull : null);
    }

    private boolean ejectionHelps(Standing standing, Suspicion suspicion, long nowNanos) {
        return !suspicion.onOnePath() || alternatives.canServePath(standing, suspicion, policy, nowNanos);
    }

    private Suspicion suspicionOrNull(Standing standing, long nowNanos) {
        Suspicion suspicion = Suspicion.inARowOrNull(standing.traffic, policy);
        if (suspicion == null || suspicion.cause() != Cause.GATEWAY_FAILURES_IN_A_ROW) {
            Suspicion ratio = Suspicion.ratioOrNull(standing, policy, windowBeganNanos);
            suspicion = ratio != null ? ratio : suspicion;
        }
        return suspicion != null ? suspicion : Suspicion.latencyOrNull(standing.slowness, policy, nowNanos);
    }

    private void lookAtZones(List<Decision> decisions, long nowNanos) {
        zonesDue = false;
        zonesLookedAtNanos = nowNanos;
        roster.zones().forEach(zone -> zone.look(nowNanos));
        for (ZoneStanding zone : roster.zones()) {
            Suspicion suspicion = zone.suspicionOrNull();
            if (suspicion != null && roster.zones().stream().anyMatch(other -> canReplace(other, zone))) {
                zone.mark(nowNanos, policy, random);
                outAlone.removeIf(each -> !each.term.out());
                decisions.add(decision(Kind.ZONE_MARKED, -1, zone, suspicion, zone.term));
            }
        }
    }

    private boolean canReplace(ZoneStanding other, ZoneStanding suspect) {
        return other != suspect
                && (other.tier == suspect.tier || !suspect.suspicionOrNull().onOnePath())
                && canServe(other);
    }

    private boolean canServe(ZoneStanding zone) {
        return zone.suspicionOrNull() == null && zone.members.stream().anyMatch(this::serves);
    }

    private boolean serves(Standing standing) {
        return !standing.out() && couldServe(standing);
    }

    private boolean couldServe(Standing standing) {
        return siblings.well(standing.index) && !siblings.passedOver(standing.index);
    }

    private static Decision decision(Kind kind, int member, ZoneStanding zone, Suspicion suspicion, Term term) {
        return new Decision(
                kind,
                member,
                zone.name,
                suspicion.cause(),
                suspicion.words(),
                suspicion.sinceNanos(),
                term.times(),
                term.lastingNanos());
    }

    private void eject(List<Standing> suspects, List<Decision> decisions, long nowNanos) {
        int room = roomUnderCap();
        for (Standing standing : suspects) {
            if (room > 0
                    && servers.besides(standing, roster.standings(), nowNanos)
                    && ejectionHelps(standing, standing.suspicionOrNull(), nowNanos)) {
                room--;
                Suspicion suspicion = standing.suspicionOrNull();
                standing.eject(nowNanos, policy, random);
                outAlone.add(standing);
                decisions.add(decision(Kind.EJECTED, standing.index, standing.zone, suspicion, standing.term));
            }
        }
    }

    private int roomUnderCap() {
        int cap = Math.max(1, (int) ((long) roster.standings().size() * policy.maxPercent() / 100));
        return Math.max(0, cap - outAlone.size());
    }

    /** What traffic says of an endpoint: {@code NONE}, {@code ENDPOINT} or {@code ZONE}. */
    public Ejection ejection(int member) {
        Standing standing = roster.standings().get(member);
        if (standing.zone.term.out()) {
            return Ejection.ZONE;
        }
        return standing.term.out() ? Ejection.ENDPOINT : Ejection.NONE;
    }

    /** Whether the 503 and 429 responses of an endpoint, if it has any, may only mean that it is full. */
    public boolean mayBeFull(int member, long nowNanos) {
        return roster.standings().get(member).errors.mayBeFull(nowNanos - windowBeganNanos);
    }

    /** Whether a suspect's failures come among successes. With {@code compared}, demotion judges a minority. */
    public boolean stillServes(int member, Cause cause, boolean compared, long nowNanos) {
        ErrorMix errors = roster.standings().get(member).errors;
        return cause != Cause.APP_FAILURES_IN_A_ROW
                && errors.stillServes(cause == Cause.FAILURE_RATIO, compared, nowNanos - windowBeganNanos, nowNanos);
    }

    /** Whether an endpoint is ejected only for failures on one path. Its traffic then has to stay within its tier. */
    public boolean ejectedForOnePath(int member) {
        return roster.standings().get(member).outForOnePath();
    }

    /** How long until {@link #advance} has something to do; {@link Long#MAX_VALUE} for never. */
    public long delayNanos(long nowNanos) {
        if (policy == null) {
            return Long.MAX_VALUE;
        }
        if (onlyThoseWhoAreOutCouldServe()) {
            return 0;
        }
        long delay = windowBeganNanos + windowNanos - nowNanos;
        if (zonesDue) {
            delay = Math.min(delay, zonesLookedAtNanos + ZONE_PAUSE_NANOS - nowNanos);
        }
        for (Standing standing : outAlone) {
            delay = Math.min(delay, standing.term.leftNanos(nowNanos));
        }
        for (ZoneStanding zone : roster.zones()) {
            delay = zone.term.out() ? Math.min(delay, zone.term.leftNanos(nowNanos)) : delay;
        }
        return Math.max(0, delay);
    }

    /** The ejections of endpoints and zones that have not ended. */
    public List<OngoingEjection> ongoing() {
        List<OngoingEjection> all = new ArrayList<>();
        outAlone.forEach(each -> all.add(OngoingEjection.of(each.name, each.zone.name, each.ejectedFor(), each.term)));
        roster.zones().stream()
                .filter(zone -> zone.term.out())
                .forEach(zone -> all.add(OngoingEjection.of("", zone.name, zone.markedFor(), zone.term)));
        return all;
    }

    /** Continues an ejection of another detector, unless its endpoint or zone is not here or ejection is off. */
    public List<Decision> resume(OngoingEjection ejection) {
        for (ZoneStanding zone : roster.zones()) {
            if (policy == null || !zone.name.equals(ejection.zone())) {
                continue;
            }
            if (ejection.member().isEmpty()) {
                zone.resume(ejection);
                return List.of(decision(Kind.ZONE_MARKED, -1, zone, zone.markedFor(), zone.term));
            }
            for (Standing each : zone.members) {
                if (each.name.equals(ejection.member()) && !each.term.out()) {
                    each.resume(ejection);
                    outAlone.add(each);
                    return List.of(decision(Kind.EJECTED, each.index, zone, each.ejectedFor(), each.term));
                }
            }
        }
        return List.of();
    }
}
