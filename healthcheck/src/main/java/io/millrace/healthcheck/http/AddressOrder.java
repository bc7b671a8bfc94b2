package io.millrace.healthcheck.http;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The order in which to try the addresses of a name: those that failed come last. Threading: any thread. */
@NullMarked
final class AddressOrder {
    private static final int MAX_ATTEMPTS = 16;
    private static final int MAX_FAILED = 256;

    /** The latest is last. */
    private final List<InetSocketAddress> failed = new ArrayList<>();

    synchronized void demote(InetSocketAddress address) {
        failed.remove(address);
        failed.add(address);
        if (failed.size() > MAX_FAILED) {
            failed.remove(0);
        }
    }

    /** The time for one attempt. None is kept for addresses that have failed, or slow ones would never get enough. */
    synchronized Duration share(Duration remaining, Collection<InetSocketAddress> following) {
        return failed.containsAll(following) ? remaining : remaining.dividedBy(2);
    }

    synchronized List<InetSocketAddress> sort(List<InetSocketAddress> addresses) {
        return addresses.stream()
                .sorted(Comparator.comparingInt(failed::indexOf))
                .limit(MAX_ATTEMPTS)
                .toList();
    }
}
