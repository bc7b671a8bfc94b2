package io.millrace.healthcheck.name;

import io.millrace.healthcheck.name.NamePolicy.Families;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The family that one host name prefers: the configured one, unless this host has a route only to the other.
 *
 * <p>Why the choice is final once there was a route: overrides name addresses, so a lost route must not replace the
 * endpoints. For the same reason, a name with one address of each family keeps its endpoint, and gets a fallback.
 *
 * <p>Threading: one thread at a time. Spec: RFC 6724, section 6, rule 1.
 */
@NullMarked
public final class FamilyChoice {
    /** Of each family. A lookup of the routing table costs three system calls. */
    private static final int MAX_ROUTE_LOOKUPS = 16;

    private static final int DISCARD_PORT = 9;

    private final Predicate<InetAddress> hasRoute;
    private Families configured = Families.BOTH;
    private boolean hadRoute;
    private boolean reversed;

    public FamilyChoice() {
        this(FamilyChoice::hasRoute);
    }

    FamilyChoice(Predicate<InetAddress> hasRoute) {
        this.hasRoute = hasRoute;
    }

    /** Returns the order for a name with these addresses. Those of only one family leave it as it is. */
    public Families choose(Families wanted, List<InetAddress> addresses) {
        if (wanted != configured) {
            configured = wanted;
            hadRoute = false;
            reversed = false;
        }
        if (wanted == Families.BOTH || hadRoute) {
            return wanted;
        }
        Predicate<InetAddress> isPreferred = each -> (each instanceof Inet4Address) == (wanted == Families.IPV4_FIRST);
        List<InetAddress> usable =
                addresses.stream().filter(NameMemory::ofOneMachine).distinct().toList();
        List<InetAddress> preferred = usable.stream().filter(isPreferred).toList();
        List<InetAddress> others = usable.stream().filter(isPreferred.negate()).toList();
        if (!preferred.isEmpty() && !others.isEmpty()) {
            hadRoute = anyHasRoute(preferred);
            reversed = !hadRoute && (reversed || (usable.size() > 2 && anyHasRoute(others)));
        }
        Families opposite = wanted == Families.IPV4_FIRST ? Families.IPV6_FIRST : Families.IPV4_FIRST;
        return reversed ? opposite : wanted;
    }

    private boolean anyHasRoute(List<InetAddress> addresses) {
        return addresses.stream().limit(MAX_ROUTE_LOOKUPS).anyMatch(hasRoute);
    }

    /** Connects a UDP socket, which sends nothing and does not block. */
    public static boolean hasRoute(InetAddress address) {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.connect(new InetSocketAddress(address, DISCARD_PORT));
            return true;
        } catch (IOException | UnsupportedAddressTypeException e) {
            return false;
        }
    }
}
