package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.value.Cidr;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a listener and its pool that shape the rules of a service.
 *
 * @param formerAccess applies as well, while the buckets lead to endpoints of the previous configuration
 * @param sessions the source affinity table; null for none
 * @param retired whether only existing flows are forwarded, because the configuration no longer has the service
 */
@NullMarked
record Policy(
        @Nullable AccessConfig access,
        @Nullable AccessConfig formerAccess,
        long idleMillis,
        boolean hashesSource,
        @Nullable TableConfig sessions,
        boolean failsWhenDown,
        boolean retired) {
    /** The kernel keeps an entry this much longer than the process, which normally removes it. */
    static final long SLACK_MILLIS = 90_000;

    /** How often the kernel reports a {@code direct} connection that is still busy after the client's FIN. */
    static final long CLOSING_REPORT_MILLIS = 5_000;

    /** How long such a connection lives after its last report. The node never sees the endpoint's FIN. */
    static final long CLOSING_MILLIS = 60_000 + CLOSING_REPORT_MILLIS;

    /** Stands in for {@code off}, so that abandoned flows expire. It is conntrack's default. */
    private static final long MAX_IDLE_MILLIS = TimeUnit.DAYS.toMillis(5);

    /** For a retired service of an earlier process, whose settings are unknown. It has the default idle timeout. */
    static final Policy ADOPTED = new Policy(null, null, TimeUnit.HOURS.toMillis(1), false, null, false, true);

    /** The list of an earlier process, or of a partly written decision. While it applies, new flows are dropped. */
    static final AccessConfig UNKNOWN_ACCESS =
            new AccessConfig(List.of(Cidr.parse("0.0.0.0/0")), List.of(Cidr.parse("0.0.0.0/0")));

    static Policy of(ListenerConfig listener, PoolConfig pool) {
        Duration idle = listener.protocol() == Protocol.UDP
                ? listener.udp().idleTimeout()
                : pool.timeouts().relayIdle();
        AffinityConfig affinity = pool.affinity();
        boolean sticky =
                affinity != null && affinity.table() != null && affinity.table().on() == TableConfig.On.SOURCE;
        return new Policy(
                listener.access(),
                null,
                Math.min(idle.toMillis(), MAX_IDLE_MILLIS),
                sticky || pool.balance().hashes(),
                sticky ? affinity.table() : null,
                sticky && affinity.onDown() == AffinityConfig.OnDown.FAIL,
                false);
    }

    Policy withFormerAccess(@Nullable AccessConfig former) {
        return new Policy(access, former, idleMillis, hashesSource, sessions, failsWhenDown, retired);
    }

    Policy retire() {
        return new Policy(null, null, idleMillis, hashesSource, null, false, true);
    }

    /** How often the kernel reports that a busy flow is still in use. An idle timeout can be late by this much. */
    long reportMillis() {
        long shortest = sessions == null
                ? idleMillis
                : Math.min(idleMillis, sessions.idle().toMillis());
        return Math.max(500, Math.min(shortest / 4, 30_000));
    }

    /** How long a flow lives after its last report. */
    long flowMillis() {
        return idleMillis + reportMillis();
    }

    /** The same for a session. It is renewed by the reports of its flows, so two delays add up. */
    long sessionMillis() {
        return sessions == null ? 0 : sessions.idle().toMillis() + 2 * reportMillis();
    }

    /** How long a connection that the kernel must not forward is remembered. */
    long localMillis() {
        return Math.max(idleMillis, TimeUnit.HOURS.toMillis(1));
    }
}
