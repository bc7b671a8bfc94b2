package io.millrace.healthcheck.name;

import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the addresses of recent answers in use, for name servers that return a different subset each time.
 *
 * <p>Threading: the owner's. Limits: {@link Names#MAX_ADDRESSES} addresses; those seen longest ago are dropped first.
 */
@NullMarked
final class AddressHold {
    /** Oldest first. */
    private final Map<InetAddress, Long> lastSeenNanos = new LinkedHashMap<>();

    /** The answer together with the addresses that other answers contained within {@code hold}. */
    Answer extend(Answer answer, Duration hold, long nowNanos) {
        if (hold.isZero() || answer.kind() != Answer.Kind.ADDRESSES) {
            return answer;
        }
        lastSeenNanos.values().removeIf(seenNanos -> nowNanos - seenNanos >= hold.toNanos());
        answer.addresses().forEach(lastSeenNanos::remove);
        while (!lastSeenNanos.isEmpty()
                && lastSeenNanos.size() + answer.addresses().size() > Names.MAX_ADDRESSES) {
            lastSeenNanos.remove(lastSeenNanos.keySet().iterator().next());
        }
        answer.addresses().forEach(address -> lastSeenNanos.put(address, nowNanos));
        return Answer.of(List.copyOf(lastSeenNanos.keySet()), answer.ttlSeconds());
    }

    void forget(Set<InetAddress> addresses) {
        lastSeenNanos.keySet().removeAll(addresses);
    }
}
