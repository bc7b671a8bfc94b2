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
 * A probe that goes on to its {@link Fallback} when the target's own cannot be connected to, as traffic
 * does. Both addresses share one timeout. If neither can be connected to, the result is that of the target's own.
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
    private boolean tried;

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
        timer = loop.schedule(this::onDelay, Fallback.DELAY.toNanos(), TimeUnit.NANOSECONDS);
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
            probeNext();
        }
    }

    private void probeNext() {
        if (!tried) {
            tried = true;
            probeAt(fallback.address());
        }
    }

    private void onResult(InetAddress address, ProbeResult result) {
        running.remove(address);
        boolean isOwn = address.equals(own);
        boolean connected = !couldNotConnect(result);
        Attempt atOwn = running.get(own);
        if (connected && (atOwn == null || atOwn.isConnecting())) {
            end(result, !isOwn);
            return;
        }
        if (!connected) {
            failure = failure == null ? result : isOwn ? reported(result, failure) : reported(failure, result);
            probeNext();
        }
        if (running.isEmpty() && failure != null) {
            end(failure, false);
        }
    }

    /** A host without the own address's family can judge only the fallback. Without that family, neither. */
    private static ProbeResult reported(ProbeResult atOwn, ProbeResult atFallback) {
        return atOwn.reason() == Reason.NO_RESOURCES && atFallback.reason() != Reason.UNREACHABLE ? atFallback : atOwn;
    }

    /** A host without a source address of the family reports a lack of resources. */
    private static boolean couldNotConnect(ProbeResult result) {
        return result.reason() == Reason.NO_RESOURCES
                || (result.unanswered() && (result.layer() == Layer.L3 || result.layer() == Layer.L4));
    }

    private void end(ProbeResult result, boolean atFallback) {
        fallback.onChecked(atFallback);
        cancel();
        listener.onResult(result);
    }

    @Override
    public void expire() {
        tried = true;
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
