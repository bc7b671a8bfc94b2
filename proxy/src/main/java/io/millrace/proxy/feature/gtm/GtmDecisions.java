package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeDecisions;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The traffic manager's votes, overrides and failback holds. They outlive a manager that a reload removes. */
@NullMarked
public final class GtmDecisions implements RecoveryPart {

    private final TrafficOverrides overrides;
    private final TrafficHolds holds;
    private final AddressVotes votes;
    private final List<Consumer<@Nullable TrafficManager>> followers = new CopyOnWriteArrayList<>();

    public GtmDecisions(NodeDecisions node, NodeHealth health) {
        overrides = new TrafficOverrides(node.store());
        holds = new TrafficHolds(node.store(), node.peers(), health.reachability());
        votes = new AddressVotes(node.store(), node.peers());
    }

    TrafficOverrides trafficOverrides() {
        return overrides;
    }

    public TrafficHolds trafficHolds() {
        return holds;
    }

    AddressVotes votes() {
        return votes;
    }

    /** Gives {@code follower} the manager before it answers by a new configuration, and null when it has stopped. */
    public void follow(Consumer<@Nullable TrafficManager> follower) {
        followers.add(follower);
    }

    /** Commits a configuration of the traffic manager, which then has all votes, overrides and holds. */
    public void commitTraffic(TrafficManager manager, TrafficManager.Prepared traffic, DownQuorum quorum) {
        votes.attach(manager, quorum);
        overrides.attach(manager);
        followers.forEach(follower -> follower.accept(manager));
        traffic.commit();
        holds.attach(manager);
    }

    /** The traffic manager has stopped. Its decisions stay. */
    void detachTraffic() {
        votes.attach(null, DownQuorum.MAJORITY);
        overrides.attach(null);
        holds.attach(null);
        followers.forEach(follower -> follower.accept(null));
    }

    @Override
    public Map<String, List<Check>> checks(Config config) {
        Map<String, List<Check>> checks = new LinkedHashMap<>();
        for (AddressPool pool : GtmConfig.addressPools(config)) {
            checks.put(
                    pool.name(),
                    pool.addresses().stream()
                            .map(PoolAddress::check)
                            .filter(Objects::nonNull)
                            .toList());
        }
        return checks;
    }

    @Override
    public List<InetAddress> servers(Config config) {
        return GtmConfig.addressPools(config).stream()
                .flatMap(pool -> pool.addresses().stream())
                .map(PoolAddress::ip)
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public Map<Long, NodeCondition.PolicyHold> holds() {
        return holds.review();
    }
}
