package io.millrace.healthcheck.probe;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The addresses of the other family at which an endpoint is reached while no preferred address of its host name accepts
 * connections.
 *
 * <p>Why all preferred addresses must fail: DNS does not say which IPv4 and IPv6 addresses are one server. The endpoint of
 * a stopped server would otherwise give another server a second share.
 *
 * @param addresses in the order in which they are tried; none if the name has too few for this endpoint
 * @param preferred shared by the endpoints of the name, and by their health checks
 */
@NullMarked
public record Fallback(List<InetAddress> addresses, Preferred preferred) {

    /** How long a connect is silent before the next address is tried beside it. Spec: RFC 8305, section 5. */
    public static final Duration DELAY = Duration.ofMillis(250);

    private static final int MAX_ADDRESSES = 4;

    public Fallback {
        addresses = List.copyOf(addresses);
    }

    /** Deals {@code others} out among {@code own} in turn, so that no two endpoints share a server. */
    public static Map<InetAddress, Fallback> deal(
            List<InetAddress> own, List<InetAddress> others, Preferred preferred) {
        preferred.replace(own);
        Map<InetAddress, Fallback> dealt = new HashMap<>();
        for (int position = 0; position < own.size(); position++) {
            List<InetAddress> share = IntStream.iterate(position, i -> i < others.size(), i -> i + own.size())
                    .limit(MAX_ADDRESSES)
                    .mapToObj(others::get)
                    .toList();
            dealt.put(own.get(position), new Fallback(share, preferred));
        }
        return dealt;
    }

    /** Whether the last connect to each preferred address of a name has failed. Threading: any thread. */
    public static final class Preferred {
        private Map<InetAddress, Boolean> failed = Map.of();
        private int failedCount;

        /** While the whole family fails, a new address is assumed to fail too, so that it does not end the fallback. */
        private synchronized void replace(List<InetAddress> addresses) {
            boolean allFailed = failedCount > 0 && failedCount == failed.size();
            Map<InetAddress, Boolean> next = new HashMap<>();
            addresses.forEach(address -> next.put(address, failed.getOrDefault(address, allFailed)));
            failed = next;
            failedCount = (int) next.values().stream().filter(each -> each).count();
        }

        /** Ignores an address that the name no longer has. */
        public synchronized void record(InetAddress address, boolean connected) {
            if (failed.containsKey(address) && failed.replace(address, connected, !connected)) {
                failedCount += connected ? -1 : 1;
            }
        }

        public synchronized boolean fails(InetAddress address) {
            return failed.getOrDefault(address, false);
        }

        /** Whether the endpoint at {@code own} may use its fallback addresses. */
        public synchronized boolean othersFail(InetAddress own) {
            return failed.size() - failedCount == (failed.getOrDefault(own, true) ? 0 : 1);
        }
    }
}
