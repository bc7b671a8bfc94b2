package io.millrace.gtm.manager;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.healthcheck.name.FamilyChoice;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Probes a host name at one of its current addresses. It stays with an address while that passes, and moves to the next
 * one after a failure, as a client would. A name without addresses fails its check.
 */
@NullMarked
final class ResolvingProber implements Prober {
    private final EventLoop loop;
    private final Prober prober;
    private final Supplier<Map<String, KnownName>> names;
    private final Consumer<Map<String, Set<InetAddress>>> forget;
    /** The position of the address to probe, by target; 0 where missing. */
    private final Map<Target, Integer> positions = new HashMap<>();

    /** The address of each target whose last probe failed. */
    private final Map<Target, InetAddress> failed = new HashMap<>();

    /** {@code forget} is {@code Names.forget}. */
    ResolvingProber(
            EventLoop loop,
            Prober prober,
            Supplier<Map<String, KnownName>> names,
            Consumer<Map<String, Set<InetAddress>>> forget) {
        this.loop = loop;
        this.prober = prober;
        this.names = names;
        this.forget = forget;
    }

    /** The host names that the checks of these pools need. */
    static Set<String> hostNames(List<AddressPool> pools) {
        Set<String> found = new HashSet<>();
        for (AddressPool pool : pools) {
            for (PoolAddress address : pool.addresses()) {
                Check check = address.check();
                if (check != null && check.target().address().isUnresolved()) {
                    found.add(check.target().address().getHostString());
                }
            }
        }
        return found;
    }

    /** Forgets the targets whose names are no longer checked. */
    void retain(Set<String> hostNames) {
        positions
                .keySet()
                .removeIf(target -> !hostNames.contains(target.address().getHostString()));
        failed.keySet().retainAll(positions.keySet());
    }

    /** Drops the addresses that have failed, of the names that do not exist. */
    void forgetFailed() {
        failed.forEach(
                (target, address) -> forget.accept(Map.of(target.address().getHostString(), Set.of(address))));
    }

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
        if (!target.address().isUnresolved()) {
            return prober.start(probe, target, listener);
        }
        String name = target.address().getHostString();
        KnownName known = names.get().get(name);
        if (known == null || known.addresses().isEmpty()) {
            ProbeResult result = known != null && known.lost()
                    ? ProbeResult.failed(Layer.L3, Reason.UNREACHABLE, "name does not resolve: " + known.trouble())
                    : new ProbeResult(Outcome.INCONCLUSIVE, Layer.SELF, Reason.NOT_READY, "name not resolved yet");
            Unresolved attempt = new Unresolved(result, listener);
            loop.execute(attempt::expire);
            return attempt;
        }
        int position = positions.getOrDefault(target, 0) % known.addresses().size();
        InetSocketAddress address = new InetSocketAddress(
                known.addresses().get(position), target.address().getPort());
        return prober.start(
                probe, new Target(reachable(address, known), name, target.source(), target.proxyHeader()), result -> {
                    if (result.outcome() == Outcome.FAIL) {
                        positions.put(target, position + 1);
                        failed.put(target, address.getAddress());
                        forget.accept(Map.of(name, Set.of(address.getAddress())));
                    } else if (result.outcome() != Outcome.INCONCLUSIVE) {
                        failed.remove(target, address.getAddress());
                    }
                    listener.onResult(result);
                });
    }

    /** Clients may have only the preferred family, so the other one stands in only where this host has no route. */
    private static InetSocketAddress reachable(InetSocketAddress address, KnownName known) {
        InetAddress other = known.fallback();
        return other != null && !FamilyChoice.hasRoute(address.getAddress()) && FamilyChoice.hasRoute(other)
                ? new InetSocketAddress(other, address.getPort())
                : address;
    }

    /** An attempt whose result is known from the start. */
    private static final class Unresolved implements Attempt {
        private final ProbeResult result;
        private final Listener listener;
        private boolean ended;

        Unresolved(ProbeResult result, Listener listener) {
            this.result = result;
            this.listener = listener;
        }

        @Override
        public void expire() {
            if (!ended) {
                ended = true;
                listener.onResult(result);
            }
        }

        @Override
        public void cancel() {
            ended = true;
        }
    }
}
