package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.config.UdpConfig;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What a listener does with datagrams, as of one configuration.
 *
 * @param clients who may begin a flow; null for everybody
 * @param idleNanos after which a flow ends in which neither side speaks
 * @param responses answers to each datagram of a client, after which its flow ends; 0 for any number, {@link UdpConfig#NO_RESPONSES} for none
 * @param requests datagrams of a client after which an endpoint is picked again; 0 for never
 * @param accessLog null for none
 */
public record UdpSettings(
        PoolRef poolRef,
        Networks clients,
        long idleNanos,
        int responses,
        int requests,
        FlowLimits limits,
        AccessLog accessLog,
        List<PortRange> ranges) {

    /** As long as ICMP messages may take that say that nobody listens. */
    static final long UNANSWERED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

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
