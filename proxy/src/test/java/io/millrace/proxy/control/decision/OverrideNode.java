package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.proxy.backend.health.HealthNetwork;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.net.loop.Clocks;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The overrides and pools of one node of a cluster, without threads and sockets. */
@NullMarked
final class OverrideNode implements AutoCloseable {

    final Decisions decisions;
    final PoolOverrides overrides;
    private final String name;
    private final Clocks clocks;
    private final NodeHealth health;

    OverrideNode(String name, Clocks clocks, Config config) {
        this(name, clocks, StoredState.empty("site"));
        reload(config);
    }

    private OverrideNode(String name, Clocks clocks, StoredState stored) {
        this.name = name;
        this.clocks = clocks;
        Wire wire = new Wire(new EmbeddedChannel().eventLoop(), null, null);
        health = new NodeHealth(List.of(), new NoNetwork(wire), clocks, 1, 1);
        decisions = new Decisions(name, "site", null, new EmbeddedChannel().eventLoop(), clocks);
        overrides = new PoolOverrides(decisions, health);
        decisions.open(stored);
    }

    /** A file with these pools, in flow style. */
    static Config file(String pools) {
        String text = "listeners: [ { name: l, bind: ':80', protocol: tcp, pool: base } ]\n"
                + "pools: [ { name: base, endpoints: [ '192.0.2.99:80' ] }, " + pools + " ]";
        ConfigReader.Result read = ConfigReader.read("test.yaml", text);
        if (read instanceof ConfigReader.Valid valid) {
            return valid.config();
        }
        throw new IllegalArgumentException(read.toString());
    }

    void reload(Config config) {
        overrides.beforeSwitch(PoolIdentities.of(config));
        switchTo(config);
    }

    void switchTo(Config config) {
        health.apply(Pools.none(1, 1).next(config.pools(), null, Map.of()).all(), List.of());
        overrides.onSwitched();
    }

    OverrideNode restart(Config config) throws IOException {
        close();
        OverrideNode next = new OverrideNode(name, clocks, StateFile.decode(StateFile.encode(decisions.state())));
        next.reload(config);
        return next;
    }

    void receiveFrom(OverrideNode peer) {
        decisions.refreshAfter(() -> decisions
                .shared()
                .records()
                .merge(peer.decisions.state().cluster().records()));
    }

    /** "STATE WEIGHT" by "POOL/ZONE/ADDRESS". */
    Map<String, String> endpoints() {
        Map<String, String> endpoints = new TreeMap<>();
        for (PoolStatus pool : health.pools()) {
            for (MemberStatus member : pool.members()) {
                endpoints.put(
                        pool.name() + "/" + member.plan().name(),
                        member.plan().admin() + " " + member.plan().weight());
            }
        }
        endpoints.keySet().removeIf(key -> key.startsWith("base/"));
        return endpoints;
    }

    @Override
    public void close() {
        health.close();
    }

    private record NoNetwork(Wire wire) implements HealthNetwork {
        @Override
        public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
            return new Attempt() {
                @Override
                public void expire() {}

                @Override
                public void cancel() {}
            };
        }

        @Override
        public boolean isLocal(InetAddress address) {
            return false;
        }

        @Override
        public void forgetTrust(@Nullable Path caFile) {}

        @Override
        public void close() {}
    }
}
