package io.millrace.healthcheck.name;

import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetAddress;
import java.util.List;

/**
 * One name that somebody wants to know, and where its next question stands.
 *
 * <p>Threading: the event loop of {@link Names}.
 */
final class Asked {
    final String name;
    final NameMemory memory = new NameMemory();
    final AddressHold held4 = new AddressHold();
    final AddressHold held6 = new AddressHold();
    final FamilyChoice familyChoice = new FamilyChoice();

    /** The full name that last had addresses: the name itself, or the name with a search domain; null until one had. */
    String resolvedAs;

    /** The addresses from before a restart, while they wait for the first lookup. */
    List<InetAddress> stored = List.of();

    /** The fallback that was stored with them; null for none. */
    InetAddress storedFallback;

    /** When the last lookup ended. */
    long answeredNanos;

    /** Whether it waits for its turn or is being asked for. */
    boolean underWay;

    /** Whether there was an answer or a failure yet. */
    boolean answered;

    /** Whether nobody wants to know any more. */
    boolean dropped;

    /** The next question; null when none is planned. */
    ScheduledFuture<?> next;

    Asked(String name) {
        this.name = name;
    }

    NamePolicy.Families families(NamePolicy policy) {
        return familyChoice.choose(policy.families(), List.of());
    }

    void drop() {
        dropped = true;
        cancelNext();
    }

    void cancelNext() {
        if (next != null) {
            next.cancel(false);
            next = null;
        }
    }
}
