package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A probe that goes on to the addresses of a {@link Fallback} when the target's own cannot be connected to, as traffic
 * does. All addresses share one timeout. If none can be connected to, the result is that of the target's own.
 *
 * <p>Threading: the event loop of the prober.
 */
@NullMarked
final class FallbackAttempt implements Attempt {
    private final EventLoop loop;
    private final Prober prober;
    private final Probe probe;
    private final Target target;
    private final InetAddress own;
    private final Fallback fallback;
    private final Listener listener;
    private final Map<InetAddress, Attempt> running = new LinkedHashMap<>();
    private @Nullable Future<?> timer;
    private @Nullable ProbeResult failure;
    private int tried;

    FallbackAttempt(EventLoop loop, Prober prober, Probe probe, Target target, Fallback fallback, Listener listener) {
        this.loop = loop;
        this.prober = prober;
        this.probe = probe;
        this.target = target;
        this.own = target.address().getAddress();
        this.fallback = fallback;
        this.listener = listener;
    }

    FallbackAttempt start() {
        long delayNanos = Fallback.DELAY.toNanos();
        timer = loop.scheduleWithFixedDelay(this::onDelay, delayNanos, delayNanos, TimeUnit.NANOSECONDS);
        probeAt(own);
        return this;
    }

    private void probeAt(InetAddress address) {
        // The Host header and the name in the certificate stay those of the target.
        Target at = new Target(
                new InetSocketAddress(address, target.address().getPort()),
                TargetName.of(target),
                target.source(),
                target.proxyHeader());
        running.put(address, prober.start(probe, at, result -> onResult(address, result)));
    }

    private void onDelay() {
        if (running.values().stream().allMatch(Attempt::isConnecting)) {
            fallback.preferred().record(own, false);
            probeNext();
        }
    }

    private void probeNext() {
        if (tried < fallback.addresses().size() && fallback.preferred().othersFail(own)) {
            probeAt(fallback.addresses().get(tried++));
        }
    }

    private void onResult(InetAddress address, ProbeResult result) {
        running.remove(address);
        boolean isOwn = address.equals(own);
        boolean connected = !couldNotConnect(result);
        // A ping's reply does not show that the port is open.
        if (isOwn && !(connected && probe instanceof Probe.Icmp)) {
            fallback.preferred().record(own, connected);
        }
        Attempt atOwn = running.get(own);
        if (connected && (atOwn == null || atOwn.isConnecting())) {
            end(result);
            return;
        }
        if (!connected) {
            failure = isOwn || failure == null ? result : failure;
            probeNext();
        }
        if (running.isEmpty() && failure != null) {
            end(failure);
        }
    }

    /** A host without a source address of the family reports a lack of resources. */
    private static boolean couldNotConnect(ProbeResult result) {
        return result.reason() == Reason.NO_RESOURCES
                || (result.unanswered() && (result.layer() == Layer.L3 || result.layer() == Layer.L4));
    }

    private void end(ProbeResult result) {
        cancel();
        listener.onResult(result);
    }

    @Override
    public void expire() {
        tried = fallback.addresses().size();
        List.copyOf(running.values()).forEach(Attempt::expire);
    }

    @Override
    public void cancel() {
        if (timer != null) {
            timer.cancel(false);
        }
        running.values().forEach(Attempt::cancel);
        running.clear();
    }
}
