package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * The set element that allows the rules of {@code nat} to hold the ports of closed connections. Each held port takes a
 * conntrack entry, and the rules cannot see how full that table is. The element expires when no process watches it.
 */
@NullMarked
final class HoldPermit {
    private HoldPermit() {}

    /** Whether less than a quarter of the conntrack table is in use. */
    static boolean hostHasRoom() throws IOException {
        long max = HostProblems.maxTrackedFlows();
        return max <= 0 || HostProblems.trackedFlows() < max / 4;
    }

    /** Grants, renews or withdraws the permit, if the service holds ports at all. */
    static void update(Service service, NftTable table) throws IOException {
        if (service.mode() == Mode.NAT && service.tcp()) {
            new Permit(table, "hold_permit").update(hostHasRoom());
        }
    }
}
