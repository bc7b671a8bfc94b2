package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.sessionsync.key.Mix;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Chooses the probes with which {@link Reachability} tests the node's network: one for each endpoint on another machine. */
@NullMarked
public final class Witnesses {

    private final Predicate<InetAddress> isLocal;
    private final Map<String, List<Check>> zones = new LinkedHashMap<>();

    /** Whether any of them answers for certain while it is healthy. A UDP endpoint may ignore a TCP connect. */
    private boolean certain;

    private @Nullable List<Check> chosen;

    private Witnesses(Predicate<InetAddress> isLocal) {
        this.isLocal = isLocal;
    }

    /**
     * The probes, mixed so that the first few find a zone or a machine that has survived; null if none is certain to
     * respond. They are chosen on demand, because pools change far more often than the network is in doubt.
     */
    public static @Nullable Supplier<List<Check>> of(
            Config config, Collection<Pool> pools, Map<String, List<Check>> further, Predicate<InetAddress> isLocal) {
        Set<String> udpPools = config.udpPools();
        Witnesses all = new Witnesses(isLocal);
        Iterator<Pool> remaining = pools.iterator();
        Consumer<Pool> add = pool -> all.add(pool, udpPools.contains(pool.name()));
        further.forEach(all::add);
        while (!all.certain && remaining.hasNext()) {
            add.accept(remaining.next());
        }
        return !all.certain
                ? null
                : () -> {
                    if (all.chosen == null) {
                        remaining.forEachRemaining(add);
                        all.chosen = all.interleaved();
                    }
                    return all.chosen;
                };
    }

    private void add(Pool pool, boolean udp) {
        for (int index = 0; index < pool.endpoints().size(); index++) {
            Endpoint endpoint = pool.endpoints().get(index);
            MemberPlan member = pool.plan().members().get(index);
            Check check = member.check();
            boolean networkCheck = check != null && !(check.probe() instanceof Probe.Command);
            Check probe = check != null && networkCheck ? cheapest(check) : LinkPlans.reach(endpoint.address());
            boolean hasTarget = networkCheck || !endpoint.lacksPort();
            if (member.admin() != AdminState.MAINTENANCE && hasTarget && isRemote(probe)) {
                zones.computeIfAbsent(member.zone(), zone -> new ArrayList<>())
                        .addAll(LinkPlans.overEachLink(probe, endpoint.linksOrNull()));
                certain |= networkCheck || !udp;
            }
        }
    }

    private void add(String site, List<Check> checks) {
        List<Check> probes = checks.stream()
                .filter(check -> !(check.probe() instanceof Probe.Command) && isRemote(check))
                .map(Witnesses::cheapest)
                .toList();
        zones.computeIfAbsent(site, zone -> new ArrayList<>()).addAll(probes);
        certain |= !probes.isEmpty();
    }

    private boolean isRemote(Check check) {
        InetSocketAddress address = check.target().address();
        return !address.isUnresolved() && !isLocal.test(address.getAddress());
    }

    private static Check cheapest(Check check) {
        boolean overTcp = !(check.probe() instanceof Probe.Udp || check.probe() instanceof Probe.Icmp);
        return overTcp ? new Check(new Probe.Reach(), check.target(), check.timing()) : check;
    }

    /* One probe for each machine comes before the second of any, and among those the zones take turns. */
    private List<Check> interleaved() {
        Map<Check, Long> ranks = new LinkedHashMap<>();
        Map<InetAddress, Long> perMachine = new HashMap<>();
        for (List<Check> zone : zones.values()) {
            // Files often list the machines of a rack together.
            zone.sort(Comparator.comparingLong(
                    check -> Mix.of(check.target().address().hashCode())));
            int turn = 0;
            for (Check check : zone) {
                if (!ranks.containsKey(check)) {
                    long earlier = perMachine.merge(check.target().address().getAddress(), 1L, Long::sum) - 1;
                    ranks.put(check, (earlier << Integer.SIZE) + (earlier == 0 ? turn++ : 0));
                }
            }
        }
        return ranks.keySet().stream().sorted(Comparator.comparing(ranks::get)).toList();
    }
}
