package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.link.LinkMonitor;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.net.egress.SourcePorts;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Raises PORTS_LOW for a link when one of its source addresses uses 80 % of its ports or runs out of them, and PORTS_OK
 * when all are below 70 % again. Threading: one thread samples, any thread asks.
 */
@NullMarked
final class PortAlarm {
    private static final int RAISE_PERCENT = 80;
    private static final int CLEAR_PERCENT = 70;

    /** Ports in TIME_WAIT or held by other programs show only as failed connects, which keep the alarm open this long. */
    private static final long EXHAUSTION_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Set<String> raised = ConcurrentHashMap.newKeySet();

    /** Returns the alarms that this sample raises or resolves. */
    List<Change> sample(Links links, int portRange, long nowNanos) {
        raised.removeIf(name -> links.named(name) == null);
        List<Change> changes = new ArrayList<>();
        for (Link link : links.all()) {
            int percent = raised.contains(link.name()) ? CLEAR_PERCENT : RAISE_PERCENT;
            List<Cause> causes = links.ports(link).stream()
                    .filter(source -> 100L * source.used() >= (long) percent * portRange
                            || source.exhaustedWithin(EXHAUSTION_NANOS, nowNanos))
                    .map(source -> Cause.seen(describe(source, portRange, nowNanos)))
                    .toList();
            if (!causes.isEmpty() && raised.add(link.name())) {
                changes.add(change(Kind.PORTS_LOW, link, "enough ports", "short of ports", causes));
            } else if (causes.isEmpty() && raised.remove(link.name())) {
                changes.add(change(Kind.PORTS_OK, link, "short of ports", "enough ports", causes));
            }
        }
        return changes;
    }

    private static String describe(SourcePorts source, int portRange, long nowNanos) {
        return "source " + IpLiteral.text(source.address()) + " has " + source.used() + " of " + portRange
                + " ports in use"
                + (source.exhaustedWithin(EXHAUSTION_NANOS, nowNanos) ? ", and a connect found none free" : "");
    }

    private static Change change(Kind kind, Link link, String before, String after, List<Cause> causes) {
        return new Change(
                kind, LinkMonitor.poolOf(link.name()), "link " + link.name(), before, after, causes, Times.UNKNOWN);
    }

    /** Whether the alarm that a PORTS_LOW event raised is still open. */
    boolean isOpen(Transition event) {
        return raised.stream().map(LinkMonitor::poolOf).anyMatch(event.pool()::equals);
    }

    /** The node has no links any more. */
    void clear() {
        raised.clear();
    }
}
