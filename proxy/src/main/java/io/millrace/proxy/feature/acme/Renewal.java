package io.millrace.proxy.feature.acme;

import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state of one name, without secrets: its certificate, when to renew it, and how that goes. It is stored, and
 * replicated as a whole. All methods are pure; times are on the wall clock.
 *
 * @param revision grows with each change while the certificate stays the same
 * @param author the node that made the last change
 */
@NullMarked
record Renewal(
        String name,
        @Nullable Issued certificate,
        long revision,
        String author,
        Schedule schedule,
        OrderBackoff backoff) {
    private static final int FAILURES_TO_REPORT = 3;
    private static final long HOUR_MILLIS = TimeUnit.HOURS.toMillis(1);
    private static final long ASK_MILLIS = 6 * HOUR_MILLIS;
    private static final long MIN_ORDER_MILLIS = TimeUnit.MINUTES.toMillis(3);
    private static final long MAX_ORDER_MILLIS = 48 * HOUR_MILLIS;

    /** How late a poll may be before a peer orders instead. It covers a restart. */
    private static final long POLL_GRACE_MILLIS = TimeUnit.MINUTES.toMillis(2);

    /**
     * @param renewMillis 0 without a certificate
     * @param askMillis when to ask for renewal information (ARI) next
     */
    record Schedule(long renewMillis, boolean byAri, long askMillis) {}

    static Renewal without(String name) {
        return new Renewal(name, null, 0, "", new Schedule(0, false, 0), OrderBackoff.NONE);
    }

    /** The state after a successful order. */
    Renewal renewed(X509Certificate leaf, String node, long nowMillis) {
        Issued next = Issued.of(
                leaf, certificate == null ? nowMillis : Math.max(nowMillis, certificate.obtainedMillis() + 1), node);
        long renewMillis = Math.max(next.notBeforeMillis() + next.lifetimeMillis() * 2 / 3, earliest(next));
        return new Renewal(name, next, 0, node, new Schedule(renewMillis, false, nowMillis), OrderBackoff.NONE);
    }

    /** Keeps a CA that always suggests a renewal from causing a loop of orders. */
    private static long earliest(Issued issued) {
        return issued.obtainedMillis() + Math.min(HOUR_MILLIS, (issued.notAfterMillis() - issued.obtainedMillis()) / 3);
    }

    /**
     * Follows the CA's renewal information (RFC 9773, section 4.2).
     *
     * @param window null if the CA has none, or could not be asked
     * @param chance from 0 to 1; it places the renewal in the window
     */
    Renewal advised(AcmeCa.@Nullable Window window, double chance, String node, long nowMillis) {
        Issued issued = Objects.requireNonNull(certificate);
        if (window == null) {
            return changed(
                    node,
                    new Schedule(
                            schedule.renewMillis(),
                            schedule.byAri(),
                            nowMillis + Math.min(ASK_MILLIS, longestWaitMillis())),
                    backoff);
        }
        long latest = Math.max(earliest(issued), issued.notAfterMillis() - issued.lifetimeMillis() / 6);
        long from = Math.clamp(window.startMillis(), earliest(issued), latest);
        long to = Math.clamp(window.endMillis(), from, latest);
        boolean stays = schedule.byAri() && schedule.renewMillis() >= from && schedule.renewMillis() <= to;
        long renewMillis = stays ? schedule.renewMillis() : from + (long) (chance * (double) (to - from));
        long askMillis = window.retryAfterMillis() == 0
                ? nowMillis + ASK_MILLIS
                : Math.clamp(window.retryAfterMillis(), nowMillis + HOUR_MILLIS / 60, nowMillis + 24 * HOUR_MILLIS);
        return changed(node, new Schedule(renewMillis, true, askMillis), backoff);
    }

    Renewal begun(String node, long nowMillis) {
        return changed(node, schedule, backoff.begun(nowMillis, longestWaitMillis()));
    }

    Renewal failed(OrderException failure, String node, long nowMillis) {
        return changed(node, schedule, backoff.failed(failure, nowMillis, longestWaitMillis()));
    }

    /** Keeps the other nodes from ordering until the next poll is overdue. */
    Renewal awaiting(PendingOrder order, @Nullable String reason, String node) {
        return changed(
                node,
                schedule,
                backoff.extended(order.pollMillis() + Math.min(POLL_GRACE_MILLIS, 2 * patienceMillis()), reason));
    }

    /** How long the CA may take to issue. It leaves a short-lived certificate time for another order. */
    long longestOrderMillis() {
        return certificate == null
                ? MAX_ORDER_MILLIS
                : Math.clamp(certificate.lifetimeMillis() / 6, MIN_ORDER_MILLIS, MAX_ORDER_MILLIS);
    }

    /** An operator wants an order now. */
    Renewal hurried(String node, long nowMillis) {
        return changed(
                node,
                new Schedule(Math.min(schedule.renewMillis(), nowMillis), false, schedule.askMillis()),
                backoff.hurried());
    }

    Renewal withoutError() {
        return new Renewal(name, certificate, revision, author, schedule, backoff.withoutError());
    }

    private Renewal changed(String node, Schedule nextSchedule, OrderBackoff nextBackoff) {
        return new Renewal(name, certificate, revision + 1, node, nextSchedule, nextBackoff);
    }

    /** Leaves a short-lived certificate several attempts. */
    private long longestWaitMillis() {
        return certificate == null ? Long.MAX_VALUE : Math.max(1000, certificate.lifetimeMillis() / 20);
    }

    /** An hour, or less for a short-lived certificate. */
    long patienceMillis() {
        return Math.min(HOUR_MILLIS, longestWaitMillis());
    }

    /** When the next order may start. */
    long dueMillis(long nowMillis) {
        return Math.max(schedule.renewMillis(), backoff.dueMillis(nowMillis));
    }

    /** When to ask for renewal information; never once the renewal is due. */
    long askMillis(long nowMillis) {
        return schedule.renewMillis() <= nowMillis ? Long.MAX_VALUE : schedule.askMillis();
    }

    boolean validAt(long nowMillis) {
        return certificate != null && certificate.validAt(nowMillis);
    }

    /** Whether an operator should look. */
    boolean troubled(long nowMillis) {
        return backoff.failures() >= FAILURES_TO_REPORT || failing(nowMillis);
    }

    /** Whether to raise the alarm. A short outage of the CA does not, while the certificate is valid. */
    boolean failing(long nowMillis) {
        if (backoff.failures() == 0 && backoff.error() == null) {
            return false;
        }
        return certificate == null
                ? backoff.failures() >= FAILURES_TO_REPORT || backoff.retryAfterMillis() > nowMillis
                : nowMillis - schedule.renewMillis() >= patienceMillis();
    }

    boolean hasCertificateOf(Renewal other) {
        return certificate == null
                ? other.certificate == null
                : other.certificate != null && certificate.fingerprint().equals(other.certificate.fingerprint());
    }

    /** Of two states of the same certificate, all nodes keep the same one. */
    boolean follows(Renewal other) {
        return Comparator.comparingLong(Renewal::revision)
                        .thenComparing(Renewal::author)
                        .compare(this, other)
                > 0;
    }
}
