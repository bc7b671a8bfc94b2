package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.ClientChain;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * What is settled on each connection of a listener before its protocol begins, as of one configuration.
 *
 * @param proxyHeader null where no header of a proxy in front is expected
 * @param clients who may connect; null for everybody
 * @param limit on the connections of one client; null for none
 * @param tls null where TLS does not end here
 * @param names pools by the name of the server; null where a client's name does not decide
 */
public record EntranceSettings(
        ProxyHeaderRule proxyHeader, Networks clients, ConnectionLimit limit, ServerTls tls, ServerNames names) {

    /** The protocol begins with the first byte. */
    public static final EntranceSettings NONE = new EntranceSettings(null, null, null, null, null);

    /** Why a client that has taken the steps of other settings would not be let in by these; null if it would. */
    Rejection rejectionOrNull(Client client) {
        InetAddress address = client.address().getAddress();
        InetSocketAddress peer = client.peerOrNull();
        if (peer != null && !believes(peer.getAddress(), address)) {
            return Rejection.PROXY;
        }
        if (clients != null && !clients.contains(address)) {
            return Rejection.ADDRESS;
        }
        ClientChain chain =
                client.tlsOrNull() == null ? null : client.tlsOrNull().chainOrNull();
        return tls == null || tls.admits(chain, WallClock.source().instant()) ? null : Rejection.CERTIFICATE;
    }

    private boolean believes(InetAddress peer, InetAddress client) {
        return proxyHeader == null ? client.equals(peer) : proxyHeader.from().contains(peer);
    }

    boolean deniesBehind(Client proxy, InetAddress realClient) {
        return clients != null && clients.excludesBehind(proxy.address().getAddress(), realClient);
    }

    /** The steps of one connection, in their order; empty where its protocol begins with the first byte. */
    List<Step> newSteps() {
        if (equals(NONE)) {
            return List.of();
        }
        List<Step> steps = new ArrayList<>(3);
        if (proxyHeader != null) {
            steps.add(new ProxyHeaderStep(proxyHeader));
        }
        if (clients != null) {
            steps.add(new AccessStep(clients));
        }
        if (limit != null) {
            steps.add(limit);
        }
        if (tls != null) {
            steps.add(new TlsStep(tls, names));
        } else if (names != null) {
            steps.add(names.readsHello() ? new PassthroughStep(names) : new RouteStep(names));
        }
        return steps;
    }
}
