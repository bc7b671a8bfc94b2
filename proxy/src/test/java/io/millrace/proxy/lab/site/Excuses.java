package io.millrace.proxy.lab.site;

import java.util.stream.Stream;

/** Decides whether an event justifies a failed request or a moved session. */
record Excuses(History history) {
    /** The time that health checks and ejections take to notice that a backend has recovered. */
    private static final long RECOVERY_MILLIS = 6_000;

    /** The longest pause between a node's attempts to reach the registry or the identity provider. */
    private static final long BACKOFF_MILLIS = 15_000;

    /** The time that a closed connection may take to be noticed. */
    private static final long CLOSE_MILLIS = 1_000;

    private static final Kind[] OUTAGES = {Kind.DEAD, Kind.SLOW, Kind.FAILING};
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

    private boolean met(Call call, Kind... kinds) {
        return history.had(call.node(), call.startMillis(), call.endMillis(), kinds);
    }

    private boolean connectionMet(Call call, Kind... kinds) {
        return history.had(call.node(), call.idleSinceMillis() - CLOSE_MILLIS, call.endMillis(), kinds);
    }

    /** A stopping node cannot ask a TCP client to reconnect, so it cuts the connection when the grace period ends. */
    private boolean outlastedShutdownGrace(Call call) {
        boolean stalled = call.endMillis() - call.startMillis() > Outages.DELAY.toMillis();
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
                        || met(call, Kind.WRONG_KEYS, Kind.WRONG_AUDIENCE)
                        || cannotRelearn(call, Site.IDENTITY, Kind.WRONG_KEYS);
            case CART, STOCK, RELAY -> poolFails(call);
            case LIMITED -> false;
        };
    }

    /** A dead backend justifies only the requests that it had, as long as another one lives. */
    private boolean poolFails(Call call) {
        long fromMillis = call.startMillis() - RECOVERY_MILLIS;
        return met(call, WRONG_PORTS)
                || cannotRelearn(call, Site.REGISTRY, WRONG_PORTS)
                || backendDied(call)
                || Backend.ALL.stream()
                        .anyMatch(name -> history.had(name, fromMillis, call.endMillis(), Kind.SLOW, Kind.FAILING))
                || Backend.ALL.stream()
                        .allMatch(name -> name.equals(Backend.SPARE)
                                || history.had(name, fromMillis, call.endMillis(), Kind.DEAD));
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
                                && servedSince(call, stop.untilMillis())
                                        .findAny()
                                        .isEmpty());
    }

    /** Whether the node has served the page, and no event could take it from the cache since. */
    private boolean cached(Call call) {
        long lostMillis = stopsBefore(call)
                .filter(stop -> stop.kind() == Kind.KILL
                        || stoppedWith(stop, Kind.FULL_DISK)
                        || stoppedWith(stop, NEW_CACHE_KEYS))
                .mapToLong(History.Period::untilMillis)
                .max()
                .orElse(0);
        return !met(call, NEW_CACHE_KEYS)
                && servedSince(call, lostMillis)
                        .anyMatch(earlier -> !met(earlier, NEW_CACHE_KEYS) && !met(earlier, Kind.UPGRADE));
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
        boolean unavailable = history.of(backend, Kind.DEAD, Kind.SLOW, Kind.FAILING, Kind.DRILL)
                .filter(period -> !isCommonOutage(period))
                .anyMatch(period -> period.overlaps(fromMillis, untilMillis));
        // A node hears of a change in the registry only when it next reaches it.
        boolean removed = history.had(backend, 0, untilMillis, Kind.DEREGISTERED);
        boolean tableLost = after.service() == Service.ACCOUNT
                && Site.NODES.stream().allMatch(node -> history.had(node, fromMillis, untilMillis, Kind.DOWN));
        return unavailable || removed || tableLost || mayBeTrial(fromMillis, untilMillis);
    }

    /** With {@code overload}, single requests are diverted while a backend is slow, or is ejected for that. */
    private boolean mayBeTrial(long fromMillis, long untilMillis) {
        return anySlow(fromMillis, untilMillis)
                || (anySlow(0, untilMillis)
                        && Site.NODES.stream()
                                .anyMatch(node -> history.listed(node, "slow: ", fromMillis, untilMillis)));
    }

    private boolean anySlow(long fromMillis, long untilMillis) {
        return Backend.ALL.stream().anyMatch(name -> history.had(name, fromMillis, untilMillis, Kind.SLOW));
    }
}
