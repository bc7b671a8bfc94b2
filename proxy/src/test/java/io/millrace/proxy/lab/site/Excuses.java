package io.millrace.proxy.lab.site;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Decides whether an event justifies a failed request, a moved session or a remaining problem. */
record Excuses(History history) {
    /** The time that health checks and ejections take to notice that a backend has recovered. */
    private static final long RECOVERY_MILLIS = 6_000;

    /** The time that health checks take to mark a backend DOWN: at most 4.2 s in HEALTH.md. */
    private static final long CHECKS_MILLIS = 4_200;

    /** The time that {@code overload} takes to eject a slow backend: twice that in SLOW-ZONES.md. */
    private static final long SLOW_EJECTION_MILLIS = 15_000;

    /** The longest pause between a node's attempts to reach the registry or the identity provider. */
    private static final long BACKOFF_MILLIS = 15_000;

    /** The time that a closed connection may take to be noticed. */
    private static final long CLOSE_MILLIS = 1_000;

    private static final Kind[] OUTAGES = {Kind.DEAD, Kind.SLOW, Kind.FAILING};
    private static final Kind[] UNAVAILABLE = {Kind.DEAD, Kind.SLOW, Kind.FAILING, Kind.DRILL};
    private static final Kind[] WRONG_PORTS = {Kind.WRONG_PORT, Kind.GUARDED_WRONG_PORT};
    private static final Kind[] NEW_CACHE_KEYS = {Kind.NEW_HEADERS, Kind.WRONG_PORT, Kind.GUARDED_WRONG_PORT};

    boolean justifies(Call call) {
        boolean relayed = call.service() == Service.RELAY;
        return switch (call.result()) {
            case SERVED, RATE_LIMITED -> true;
            case WRONG -> false;
            case REFUSED -> met(call, Kind.DOWN);
            case RETRYABLE ->
                connectionMet(call, Kind.RESTART, Kind.KILL)
                        || (relayed ? poolFails(call) : connectionMet(call, Kind.UPGRADE));
            case DROPPED -> met(call, Kind.RESTART, Kind.KILL) || (relayed && poolFails(call));
            case BROKEN ->
                connectionMet(call, Kind.KILL)
                        || backendDied(call)
                        || serviceFails(call)
                        || (relayed && outlastedShutdownGrace(call));
            case ERROR -> serviceFails(call);
        };
    }

    /** A forged token gets 401, unless the node has no keys or waits for new ones. */
    boolean justifies(History.Forgery forgery) {
        long fromMillis = forgery.startMillis() - BACKOFF_MILLIS;
        return switch (forgery.status()) {
            case 401 -> true;
            case 503 ->
                history.had(forgery.node(), forgery.startMillis(), forgery.endMillis(), Kind.WRONG_KEYS)
                        || history.had(Site.IDENTITY, fromMillis, forgery.endMillis(), OUTAGES);
            case 0 -> history.had(Site.IDENTITY, fromMillis, forgery.endMillis(), Kind.SLOW);
            default -> false;
        };
    }

    /**
     * The problems of a node that must end once the events have. Without anonymous requests, a backend that was slow
     * stays ejected for 5 minutes.
     */
    List<String> mustEnd(List<String> problems) {
        List<String> left = new ArrayList<>(problems);
        for (Service service : List.of(Service.PAGES, Service.ACCOUNT, Service.CART)) {
            for (String backend : Backend.ALL) {
                if (history.of(backend, Kind.SLOW).findAny().isPresent()
                        && left.removeIf(text -> text.contains(ejectedAsSlow(service, backend)))) {
                    String effects = "\\w+: (pool %s: \\d+ %% on backups|zone %s: no available endpoint).*"
                            .formatted(service.label(), backend.charAt(0));
                    left.removeIf(text -> text.matches(effects));
                }
            }
        }
        return left;
    }

    private static String ejectedAsSlow(Service service, String backend) {
        return "%s/%s:%d: ejected: slow".formatted(service.label(), Backend.host(backend), Backend.PORT);
    }

    private boolean met(Call call, Kind... kinds) {
        return history.had(call.node(), call.startMillis(), call.endMillis(), kinds);
    }

    /** A rollback does not reach a draining process, which takes HTTP requests until its grace period ends. */
    private boolean metFile(Call call, Kind... files) {
        long earliestMillis = call.startMillis() - SiteConfig.SHUTDOWN_GRACE_MILLIS - CLOSE_MILLIS;
        return met(call, files)
                || (call.service() != Service.RELAY
                        && drains(call)
                                .anyMatch(upgrade ->
                                        upgrade.untilMillis() >= earliestMillis && stoppedWith(upgrade, files)));
    }

    private boolean connectionMet(Call call, Kind... kinds) {
        return history.had(call.node(), call.idleSinceMillis() - CLOSE_MILLIS, call.endMillis(), kinds);
    }

    /** A stopping node cannot ask a TCP client to reconnect, so it cuts the connection when the grace period ends. */
    private boolean outlastedShutdownGrace(Call call) {
        boolean stalled = call.endMillis() - call.startMillis() > Outages.DELAY.toMillis() + CLOSE_MILLIS;
        return !stalled
                && history.of(call.node(), Kind.RESTART)
                        .anyMatch(stop -> stop.overlaps(call.startMillis(), call.endMillis())
                                && call.endMillis() >= stop.fromMillis() + SiteConfig.SHUTDOWN_GRACE_MILLIS);
    }

    private boolean serviceFails(Call call) {
        return switch (call.service()) {
            case PAGES -> poolFails(call) && !cached(call);
            case ACCOUNT ->
                poolFails(call)
                        || metFile(call, Kind.WRONG_KEYS, Kind.WRONG_AUDIENCE)
                        || cannotRelearn(call, Site.IDENTITY, Kind.WRONG_KEYS);
            case CART, STOCK, RELAY -> poolFails(call);
            case LIMITED -> false;
        };
    }

    /** A dead backend justifies only the requests that it had, as long as another one lives. */
    private boolean poolFails(Call call) {
        long fromMillis = call.startMillis() - RECOVERY_MILLIS;
        boolean usesRegistry = call.service() != Service.STOCK;
        return (usesRegistry && (metFile(call, WRONG_PORTS) || cannotRelearn(call, Site.REGISTRY, WRONG_PORTS)))
                || backendDied(call)
                || allHad(fromMillis, call.endMillis(), Kind.DEAD)
                || mayMeetFailingBackend(call)
                || mayMeetSlowBackend(call);
    }

    /** While another backend can serve, a failing one gets requests only until its health checks have failed. */
    private boolean mayMeetFailingBackend(Call call) {
        long fromMillis = call.startMillis() - RECOVERY_MILLIS;
        long uncheckedMillis = call.startMillis() - CHECKS_MILLIS;
        return ofBackends(fromMillis, call.endMillis(), Kind.FAILING)
                .anyMatch(failure -> failure.fromMillis() >= uncheckedMillis
                        // A rollback restores the health results from before the reload.
                        || history.had(call.node(), uncheckedMillis, call.endMillis(), WRONG_PORTS)
                        || allHad(fromMillis, call.endMillis(), Kind.DEAD, Kind.FAILING, Kind.DRILL));
    }

    /** The relay has no response timeout, and a session on a healthy backend stays there. */
    private boolean mayMeetSlowBackend(Call call) {
        return slowdowns(call).findAny().isPresent()
                && switch (call.service()) {
                    case PAGES, STOCK -> true;
                    case RELAY, LIMITED -> false;
                    case ACCOUNT, CART ->
                        mayBeTrial(call)
                                || servedSince(call, 0)
                                        .filter(earlier -> earlier.user().equals(call.user()))
                                        .reduce((earlier, later) -> later)
                                        .map(last -> justifiesMove(last, call))
                                        .orElse(true);
                };
    }

    /** Whether the node has had the time to eject the slow backends, with a healthy one to compare them with. */
    boolean mustAvoid(History.Period slowdown, Call call) {
        long fromMillis = call.startMillis() - SLOW_EJECTION_MILLIS;
        return slowdown.fromMillis() <= fromMillis
                && call.startMillis() <= slowdown.untilMillis()
                && !history.had(call.node(), fromMillis, call.endMillis(), Kind.DOWN, Kind.UPGRADE)
                && !slowdown.targets().equals(Backend.ALL)
                && ofBackends(fromMillis - RECOVERY_MILLIS, call.endMillis(), UNAVAILABLE)
                        .allMatch(slowdown::equals);
    }

    private Stream<History.Period> slowdowns(Call call) {
        return ofBackends(call.startMillis() - RECOVERY_MILLIS, call.endMillis(), Kind.SLOW);
    }

    private Stream<History.Period> ofBackends(long fromMillis, long untilMillis, Kind... kinds) {
        return Backend.ALL.stream()
                .flatMap(name -> history.of(name, kinds))
                .filter(period -> period.overlaps(fromMillis, untilMillis));
    }

    /** The spare backend does not count, because a node may not know it. */
    private boolean allHad(long fromMillis, long untilMillis, Kind... kinds) {
        return Backend.ALL.stream()
                .allMatch(name -> name.equals(Backend.SPARE) || history.had(name, fromMillis, untilMillis, kinds));
    }

    private boolean backendDied(Call call) {
        return call.service() != Service.LIMITED
                && Backend.ALL.stream()
                        .flatMap(name -> history.of(name, Kind.DEAD))
                        .anyMatch(death -> call.idleSinceMillis() - CLOSE_MILLIS <= death.fromMillis()
                                && death.fromMillis() <= call.endMillis());
    }

    /** A node that could not store its rollback before it stopped needs the source to learn the right state. */
    private boolean cannotRelearn(Call call, String source, Kind... wrongFiles) {
        return history.had(source, call.startMillis() - BACKOFF_MILLIS, call.endMillis(), OUTAGES)
                && stopsBefore(call)
                        .anyMatch(stop -> stoppedWith(stop, Kind.FULL_DISK)
                                && history.had(call.node(), 0, stop.fromMillis(), wrongFiles)
                                && servedSince(call, stop.untilMillis()).allMatch(this::mayHaveDrained));
    }

    /** Whether the call's process knows the page from an earlier call, and no event could take it from the cache since. */
    private boolean cached(Call call) {
        long lostMillis = stopsBefore(call)
                .filter(stop -> stop.kind() == Kind.KILL
                        || stoppedWith(stop, Kind.FULL_DISK)
                        || stoppedWith(stop, NEW_CACHE_KEYS))
                .mapToLong(History.Period::untilMillis)
                .max()
                .orElse(0);
        return !metFile(call, NEW_CACHE_KEYS)
                && servedSince(call, lostMillis)
                        .filter(earlier -> drains(call).allMatch(upgrade -> earlier.endMillis() < upgrade.fromMillis()))
                        .anyMatch(earlier -> !met(earlier, NEW_CACHE_KEYS) && !mayHaveDrained(earlier));
    }

    /** The old process of an upgrade keeps serving its connections, even after its successor has ended. */
    private Stream<History.Period> drains(Call call) {
        return history.of(call.node(), Kind.UPGRADE)
                .filter(upgrade -> upgrade.overlaps(call.connectedMillis(), call.endMillis()));
    }

    private boolean mayHaveDrained(Call call) {
        return drains(call).findAny().isPresent();
    }

    private Stream<History.Period> stopsBefore(Call call) {
        return history.of(call.node(), Kind.RESTART, Kind.KILL).filter(stop -> stop.fromMillis() <= call.endMillis());
    }

    private boolean stoppedWith(History.Period stop, Kind... kinds) {
        return history.had(stop.targets().get(0), stop.fromMillis(), stop.untilMillis(), kinds);
    }

    private Stream<Call> servedSince(Call call, long sinceMillis) {
        return history.calls.stream()
                .filter(earlier -> earlier.startMillis() >= sinceMillis
                        && earlier.endMillis() < call.startMillis()
                        && !earlier.failed()
                        && earlier.node().equals(call.node())
                        && earlier.path().equals(call.path()));
    }

    /** If it ends before the checks have found all backends down, those that are down do lose their clients. */
    private static boolean isCommonOutage(History.Period period) {
        return period.kind() == Kind.FAILING
                && period.targets().equals(Backend.ALL)
                && period.untilMillis() - period.fromMillis() > RECOVERY_MILLIS;
    }

    /** Both nodes may move a session of the table at once. One of their choices then gives way. */
    boolean justifiesMove(Call before, Call after) {
        return mayLeave(before, after)
                || (after.service() == Service.ACCOUNT
                        && history.calls.stream()
                                .filter(call -> call.service() == Service.ACCOUNT
                                        && call.user().equals(after.user())
                                        && !call.failed())
                                .filter(call -> call.endMillis() >= before.startMillis() - RECOVERY_MILLIS
                                        && call.startMillis() <= after.endMillis())
                                .anyMatch(call -> mayLeave(call, after)));
    }

    /** Whether the session could leave the backend of {@code before}. All backends failing together is no cause. */
    private boolean mayLeave(Call before, Call after) {
        String backend = before.detail();
        long fromMillis = before.startMillis() - RECOVERY_MILLIS;
        long untilMillis = after.endMillis();
        boolean unavailable = history.of(backend, UNAVAILABLE)
                .filter(period -> !isCommonOutage(period))
                .anyMatch(period -> period.overlaps(fromMillis, untilMillis));
        // A node hears of a change in the registry only when it next reaches it.
        boolean removed = history.had(backend, 0, untilMillis, Kind.DEREGISTERED);
        boolean tableLost = after.service() == Service.ACCOUNT
                && Site.NODES.stream().allMatch(node -> history.had(node, fromMillis, untilMillis, Kind.DOWN));
        boolean stillEjected = history.had(backend, 0, untilMillis, Kind.SLOW)
                && Site.NODES.stream()
                        .anyMatch(node ->
                                history.listed(node, ejectedAsSlow(after.service(), backend), fromMillis, untilMillis));
        return unavailable || removed || tableLost || stillEjected;
    }

    /** A sticky request can be a trial only once its pool has lost a client to a slow backend. */
    boolean mayBeTrial(Call call) {
        return slowdowns(call)
                .anyMatch(slowdown -> history.calls.stream()
                        .anyMatch(lost -> lost.failed()
                                && lost.service() == call.service()
                                && lost.node().equals(call.node())
                                && lost.startMillis() < call.startMillis()
                                && lost.endMillis() - CLOSE_MILLIS <= call.endMillis()
                                && slowdown.overlaps(lost.startMillis(), lost.endMillis())));
    }
}
