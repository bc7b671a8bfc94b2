package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The set element that allows the rules of {@code nat} to hold the ports of closed connections. Each held port takes a
 * conntrack entry, and the rules cannot see how full that table is. The element expires when no process watches it.
 */
@NullMarked
final class HoldPermit {
    private static final String SET = "hold_permit";
    private static final long LIFE_MILLIS = 20_000;
    private static final long RENEW_BELOW_MILLIS = 15_000;

    private HoldPermit() {}

    /** Whether less than a quarter of the conntrack table is in use. */
    static boolean hostHasRoom() throws IOException {
        long max = HostProblems.maxTrackedFlows();
        return max <= 0 || HostProblems.trackedFlows() < max / 4;
    }

    /** Grants, renews or withdraws the permit, if the service holds ports at all. */
    static void update(Service service, NftTable table) throws IOException {
        if (service.mode() != Mode.NAT || !service.tcp()) {
            return;
        }
        List<NftTable.Element> permit = List.of(new NftTable.Element(NftTable.bytes(Marks.SIGNATURE), LIFE_MILLIS));
        List<NftTable.Element> found = table.find(SET, permit);
        if (!hostHasRoom()) {
            table.delete(SET, found);
        } else if (found.isEmpty()) {
            table.add(SET, permit);
        } else if (found.get(0).millis() < RENEW_BELOW_MILLIS) {
            table.replace(SET, permit);
        }
    }
}
