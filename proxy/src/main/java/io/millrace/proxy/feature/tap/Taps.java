package io.millrace.proxy.feature.tap;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.feature.tap.TapStatusMember.RunningTap;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The running taps of a node. Each ends with its admin connection. Threading: any thread but a worker. */
@NullMarked
final class Taps implements FeaturePart {

    static final int MAX_TAPS = 4;
    private static final Logger LOG = LoggerFactory.getLogger(Taps.class);

    private final NodeContext node;
    private final List<Tap> running = new ArrayList<>();
    private long shownByEnded;
    private long droppedByEnded;

    Taps(NodeContext node) {
        this.node = node;
    }

    Tap start(Call call) throws Problem {
        TapRequest request = call.body(TapRequest.class);
        if (request == null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "no filters (expected: a JSON object, at least {})");
        }
        Tap tap =
                new Tap(new TapFilter(request, node.active()), call.caller().toString(), NanoClock::now, this::remove);
        add(tap);
        LOG.info("admin: tap started by {}: {}", call.caller(), tap.status().filter());
        // The first event promises that requests are seen, but a stalled worker must not hold up the admin API.
        long untilNanos = NanoClock.now() + TimeUnit.SECONDS.toNanos(1);
        for (Worker worker : node.workers().all()) {
            worker.submit(() -> TapPoint.of(worker).attach(tap))
                    .awaitUninterruptibly(untilNanos - NanoClock.now(), TimeUnit.NANOSECONDS);
        }
        return tap;
    }

    private synchronized void add(Tap tap) throws Problem {
        if (running.size() >= MAX_TAPS) {
            throw new Problem(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "too many taps (at most " + MAX_TAPS + "); ctl status shows who runs them");
        }
        running.add(tap);
    }

    private synchronized void remove(Tap tap, String reason) {
        if (running.remove(tap)) {
            node.workers()
                    .all()
                    .forEach(worker ->
                            worker.tryExecute(() -> TapPoint.of(worker).detach(tap)));
            RunningTap last = tap.status();
            shownByEnded += last.shown();
            droppedByEnded += last.dropped();
            LOG.info(
                    "admin: tap of {} ended ({}): {} shown, {} dropped",
                    last.by(),
                    reason,
                    last.shown(),
                    last.dropped());
        }
    }

    synchronized List<RunningTap> status() {
        return running.stream().map(Tap::status).toList();
    }

    private synchronized double shown() {
        return (double)
                (shownByEnded + status().stream().mapToLong(RunningTap::shown).sum());
    }

    private synchronized double dropped() {
        return (double) (droppedByEnded
                + status().stream().mapToLong(RunningTap::dropped).sum());
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(this, metrics -> {
            String matched = "Requests that matched a tap";
            metrics.gauge(
                    "millrace.tap.active",
                    "Running taps",
                    Tags.empty(),
                    this,
                    taps -> taps.status().size());
            metrics.counter("millrace.tap.requests", matched, Tags.of("result", "shown"), this, Taps::shown);
            metrics.counter("millrace.tap.requests", matched, Tags.of("result", "dropped"), this, Taps::dropped);
        });
    }
}
