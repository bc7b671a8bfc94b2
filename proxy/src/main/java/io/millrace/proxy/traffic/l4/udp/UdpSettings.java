package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.FlowChooser;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.config.UdpConfig;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * What a listener does with datagrams, as of one configuration.
 *
 * @param clients who may begin a flow; null for everybody
 * @param idleNanos after which a flow ends in which neither side speaks
 * @param responses answers to each datagram of a client, after which its flow ends; 0 for any number, {@link UdpConfig#NO_RESPONSES} for none
 * @param requests datagrams of a client after which an endpoint is picked again; 0 for never
 * @param accessLog null for none
 * @param route null for a listener with one pool; otherwise {@code poolRef} is null
 */
public record UdpSettings(
        PoolRef poolRef,
        Networks clients,
        long idleNanos,
        int responses,
        int requests,
        FlowLimits limits,
        AccessLog accessLog,
        List<PortRange> ranges,
        UdpRoute route) {

    /** As long as ICMP messages may take that say that nobody listens. */
    static final long UNANSWERED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** These settings for a listener without a pool of its own. */
    public UdpSettings routedBy(FlowChooser chooserOrNull) {
        Map<String, UdpSettings> byPool = new HashMap<>();
        if (chooserOrNull != null) {
            chooserOrNull.pools().forEach(pool -> byPool.put(pool.get().name(), with(pool, null)));
        }
        return with(null, new UdpRoute(chooserOrNull, byPool));
    }

    private UdpSettings with(PoolRef pool, UdpRoute other) {
        return new UdpSettings(pool, clients, idleNanos, responses, requests, limits, accessLog, ranges, other);
    }

    List<Pool> pools() {
        return route == null
                ? List.of(pool())
                : route.byPool().values().stream().map(UdpSettings::pool).toList();
    }

    Pool pool() {
        return poolRef.get();
    }

    /** After which a silent flow ends. */
    long silenceNanos() {
        return responses == UdpConfig.NO_RESPONSES ? Math.min(idleNanos, UNANSWERED_NANOS) : idleNanos;
    }

    /** Whether a client that has sent one datagram can count on the same endpoint for its next one; with {@code responses} it cannot. */
    boolean endsByIdleTimeOnly() {
        return responses == 0;
    }

    /** Whether every datagram of a client is due a response. By default, any client may be a one-way sender. */
    boolean expectsResponses() {
        return responses > 0;
    }

    /** Whether {@link #requests} applies. A session table by source address keeps a client on its endpoint. */
    boolean rebalances() {
        return requests > 0 && !(pool().affinityOrNull() instanceof TableAffinity table && table.on() != On.FLOW);
    }

    boolean admits(InetSocketAddress client) {
        return clients == null || clients.contains(client.getAddress());
    }
}
