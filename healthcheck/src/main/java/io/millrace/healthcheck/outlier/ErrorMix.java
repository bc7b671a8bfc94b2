package io.millrace.healthcheck.outlier;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Judges an endpoint whose error responses come among successes: it may be full, or only some requests may be bad.
 *
 * <p>Threading: the thread that decides. Each {@code windowNanos} is the age of the present window.
 */
@NullMarked
final class ErrorMix {
    /** A window with a smaller share of errors is calm. */
    private static final double CALM = 0.1;

    private static final double MANY = 0.3;

    /** A shorter time may hold nothing but one burst of errors. */
    private static final double TELLING_NANOS = 2e9;

    /** A server that rejects a share of its requests is busy for that share of the time, for up to so many nodes. */
    private static final int NODES = 5;

    private record Counts(double served, double errors, double waitedNanos, double nanos) {
        static final Counts NONE = new Counts(0, 0, 0, 0);

        static Counts of(Traffic traffic, double nanos) {
            double served = (double) traffic.served();
            return new Counts(served, traffic.ended() - served, (double) traffic.waitedNanos(), nanos);
        }

        Counts plus(double factor, Counts other) {
            return new Counts(
                    served + factor * other.served,
                    errors + factor * other.errors,
                    waitedNanos + factor * other.waitedNanos,
                    nanos + factor * other.nanos);
        }

        double errorShare() {
            return errors <= 0 ? 0 : errors / (served + errors);
        }

        /** The mean number of open requests, by Little's law. */
        double open() {
            return waitedNanos / nanos;
        }
    }

    private final Traffic traffic;
    private Counts atTurn;

    // Fading sums of the calm windows, and of those since the last calm one.
    private Counts calm = Counts.NONE;
    private Counts troubled = Counts.NONE;
    private boolean hasServedMost;

    ErrorMix(Traffic traffic) {
        this.traffic = traffic;
        atTurn = Counts.of(traffic, 0);
    }

    /** Ends a window. An endpoint that has never been calm is measured by another that is, with many requests. */
    static void turnWindows(List<ErrorMix> all, long windowNanos) {
        all.forEach(each -> each.turnWindow(windowNanos));
        all.stream()
                .filter(each -> each.troubled.errors == 0 && each.calm.served >= 50)
                .findFirst()
                .ifPresent(model -> all.stream()
                        .filter(each -> each.troubled.errors > 0 && each.calm.served == 0)
                        .forEach(each -> each.calm = model.calm));
    }

    private void turnWindow(long windowNanos) {
        Counts window = Counts.of(traffic, (double) windowNanos).plus(-1, atTurn);
        atTurn = Counts.of(traffic, 0);
        troubled = window.errorShare() < CALM ? Counts.NONE : window.plus(0.5, troubled);
        hasServedMost |= window.served >= 10 && window.errorShare() < 0.4;
        if (troubled.errors == 0 && window.served > 0) {
            calm = window.plus(0.7, calm);
        } else if (troubled.errors > 0 && calm.served > 0) {
            // Lasting errors must not preserve the rate of another time of day.
            calm = calm.plus(-0.02, calm).plus(0.05, window);
        }
    }

    private Counts sinceCalm(long windowNanos) {
        return Counts.of(traffic, (double) windowNanos).plus(-1, atTurn).plus(1, troubled);
    }

    /** A full endpoint is not idle, and serves as many requests as in calm times, or has more of them open. */
    boolean mayBeFull(long windowNanos) {
        Counts now = sinceCalm(windowNanos);
        // A fault from the start leaves nothing to compare with. If other nodes fill it after all, the ejection is
        // undone.
        double nodes = hasServedMost || troubled.errorShare() < 0.4 ? NODES : 1.25;
        boolean quiet = traffic.waiting() == 0 && now.open() < now.errorShare() / nodes;
        boolean idle = quiet && traffic.failedStatus == 503 && now.served >= 3;
        double usual = calm.served * now.nanos / Math.max(1, calm.nanos);
        boolean fewer = now.served < (1 - now.errorShare() / 4) * usual;
        boolean busier = calm.served > 0
                && now.served > usual / 2 - Math.sqrt(usual)
                && Math.max(now.open(), traffic.waiting()) > 1.2 * calm.open() + 0.1;
        return now.errorShare() < CALM || now.nanos < TELLING_NANOS || busier || !(idle || fewer);
    }

    /** See {@link OutlierDetector#stillServes}. {@code ratio} is whether it has reached the policy's share. */
    boolean stillServes(boolean ratio, boolean compared, long windowNanos, long nowNanos) {
        Counts now = sinceCalm(windowNanos);
        double earlier = now.errors - traffic.gatewayFailuresInARow();
        boolean patient = traffic.failedSession || (compared && earlier >= 2 && earlier < now.served);
        boolean many = ratio || (now.nanos >= TELLING_NANOS && now.errorShare() >= MANY);
        return traffic.failsAmongSuccesses(patient, nowNanos)
                && (!many || patient || (traffic.failedStatus == 503 && mayBeFull(windowNanos)));
    }
}
