package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.policy.RealClient;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The request that a worker is routing. Forwarding headers are read only if a route asks. Threading: one worker. */
@NullMarked
final class ClientRouteRequest extends RouteRequest {
    private @Nullable Client client;
    private @Nullable ForwardedPolicy forwarded;
    private @Nullable Networks proxies;
    private byte @Nullable [] source;

    RouteRequest set(RequestHead head, Client sender, ForwardedPolicy policy, boolean trusted) {
        client = sender;
        forwarded = policy;
        proxies = trusted ? policy.trusted() : null;
        source = null;
        return set(head);
    }

    @Override
    public byte[] source() {
        if (source == null) {
            Client peer = requireNonNull(client);
            source = (proxies == null ? peer : RealClient.behind(peer, head(), proxies))
                    .address()
                    .getAddress()
                    .getAddress();
        }
        return source;
    }

    @Override
    public boolean believes(int field) {
        return proxies != null || requireNonNull(forwarded).matchesUntrusted(head(), field);
    }

    @Override
    public boolean https() {
        Scheme own = Scheme.of(requireNonNull(client).secure());
        return (proxies == null ? own : ForwardedProto.reported(head(), own)) == Scheme.HTTPS;
    }
}
