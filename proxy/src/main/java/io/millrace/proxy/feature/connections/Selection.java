package io.millrace.proxy.feature.connections;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.spec.UnixSocketSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Networks;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An operator's filters, checked. A part that is not set matches everything.
 *
 * @param pool of the endpoint; null for all pools
 */
@NullMarked
record Selection(
        long id,
        @Nullable String listener,
        @Nullable Cidr client,
        @Nullable String pool,
        @Nullable InetSocketAddress endpoint) {

    static final String CLIENT = "Only this client address or block, also behind a trusted proxy";
    static final String ENDPOINT = "Only this endpoint: POOL/HOST:PORT, or HOST:PORT in all pools";

    private static final ScalarType<InetSocketAddress> ADDRESS = UnixSocketSpec.orUnix(Addresses.poolEndpoint());

    /** Errors: 400 for a filter that cannot be read. */
    static Selection of(long id, @Nullable String listener, @Nullable String client, @Nullable String endpoint)
            throws Problem {
        Cidr block;
        try {
            block = client == null ? null : Cidr.parse(client);
        } catch (IllegalArgumentException e) {
            throw refused("client " + Refused.quoted(client) + " (expected: " + e.getMessage() + ")");
        }
        if (endpoint == null) {
            return new Selection(id, listener, block, null, null);
        }
        int slash = endpoint.startsWith("unix:") ? -1 : endpoint.indexOf('/');
        InetSocketAddress address = address(endpoint.substring(slash + 1));
        if (address == null || slash == 0) {
            throw refused("endpoint " + Refused.quoted(endpoint)
                    + " (expected: an address as ctl endpoints shows it, such as db/10.0.0.5:5432)");
        }
        return new Selection(id, listener, block, slash < 0 ? null : endpoint.substring(0, slash), address);
    }

    private static @Nullable InetSocketAddress address(String text) {
        try {
            InetSocketAddress address = ADDRESS.parse().value(text);
            return address.isUnresolved() ? null : address;
        } catch (Refused _) {
            return null;
        }
    }

    static Problem refused(String detail) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, detail);
    }

    ConnectionFilter filter() {
        Predicate<InetAddress> clients =
                client == null ? null : new Networks(List.of(client), List.of(), false)::contains;
        return new ConnectionFilter(id, listener, clients, endpoint == null ? null : this::selects);
    }

    private boolean selects(Endpoint each) {
        return each.address().equals(endpoint)
                && (pool == null || pool.equals(each.identity().pool()));
    }

    /** Whether the node has what it names. What a reload has removed may still have connections. */
    boolean isConfigured(InForce active) {
        return id == ConnectionIds.NONE
                && (listener == null
                        || active.listeners().stream()
                                .anyMatch(each -> each.config().name().equals(listener)))
                && (endpoint == null
                        || active.pools().stream()
                                .flatMap(each -> each.endpoints().stream())
                                .anyMatch(this::selects));
    }

    /** For a selection that is not configured and matches nothing. */
    Problem notFound() {
        String kind = listener == null ? "endpoint" : endpoint == null ? "listener" : "listener or endpoint";
        String hint = endpoint != null && EndpointAddress.lacksPort(endpoint)
                ? " (expected: an address as ctl endpoints shows it, with its port if it has one)"
                : "";
        return new Problem(
                HttpResponseStatus.NOT_FOUND,
                id == ConnectionIds.NONE
                        ? "no such " + kind + hint
                        : "this node has no connection with ID " + id + "; it has ended, or another process listed it");
    }

    /** Its filters of a disconnect, for logs and events. */
    String describe() {
        List<String> parts = new ArrayList<>();
        if (id != ConnectionIds.NONE) {
            parts.add("ID " + id);
        }
        if (client != null) {
            parts.add("client " + client);
        }
        if (endpoint != null) {
            parts.add(
                    "endpoint " + (pool == null ? "" : Refused.printable(pool) + "/") + EndpointAddress.text(endpoint));
        }
        return String.join(" and ", parts);
    }
}
