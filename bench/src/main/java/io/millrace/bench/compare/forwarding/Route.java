package io.millrace.bench.compare.forwarding;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A way from the client to the backend. Each has its own addresses, a host, and a host for a second node. */
@NullMarked
enum Route {
    BASELINE,
    ROUTING,
    /** Responses bypass the router, as with {@link #DIRECT}. */
    ROUTING_ONE_WAY,
    NAT,
    DIRECT,
    HAPROXY,
    NGINX,
    RELAY;

    static final int BACKEND = 2;

    @SuppressWarnings("EnumOrdinal") // Any distinct numbers will do.
    int host() {
        return BACKEND + 1 + 2 * ordinal();
    }

    int secondHost() {
        return host() + 1;
    }

    String vip() {
        return "10.78.0." + host();
    }

    String client() {
        return "10.79.0." + host();
    }

    boolean copiesFlows() {
        return this == NAT || this == DIRECT;
    }

    boolean isPeer() {
        return this == HAPROXY || this == NGINX;
    }

    /** The source address that the backend must see. A node that fell back to its relay would show another. */
    String source(Testbed bed) {
        return this == NAT ? vip() : isPeer() || this == RELAY ? bed.lan.address(host()) : client();
    }

    void addAddressesAndRoutes(Testbed bed) {
        String gateway = bed.lan.address(this == BASELINE ? BACKEND : host());
        bed.addAddress(Testbed.CLIENT, client());
        bed.shell(Testbed.CLIENT, "ip route add " + vip() + " via " + gateway + " src " + client());
        bed.addRoute(host(), client(), Testbed.CLIENT);
        bed.addRoute(BACKEND, client(), this == ROUTING ? host() : Testbed.CLIENT);
        switch (this) {
            case BASELINE, DIRECT -> bed.addAddress(BACKEND, vip());
            case ROUTING, ROUTING_ONE_WAY -> {
                bed.addAddress(BACKEND, vip());
                bed.addRoute(host(), vip(), BACKEND);
            }
            case NAT -> bed.addRoute(BACKEND, vip(), host());
            case HAPROXY, NGINX -> bed.addAddress(host(), vip());
            case RELAY -> {}
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
