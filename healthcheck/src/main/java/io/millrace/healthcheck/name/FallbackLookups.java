package io.millrace.healthcheck.name;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * The lookups of the address family that is not preferred. They have their own queue, so that a name server that drops
 * AAAA queries delays no lookup of IPv4 addresses.
 *
 * <p>Threading: the event loop of {@link Names}. Limits: {@value #MAX_RUNNING} at once, and one waiting for each name.
 */
@NullMarked
final class FallbackLookups {
    private static final int MAX_RUNNING = 32;

    private final Executor loop;
    private final BiConsumer<Asked, Answer> whenDone;
    private final Map<Asked, Inquiry> waiting = new LinkedHashMap<>();
    private int running;

    FallbackLookups(Executor loop, BiConsumer<Asked, Answer> whenDone) {
        this.loop = loop;
        this.whenDone = whenDone;
    }

    void add(Asked name, Inquiry inquiry) {
        waiting.put(name, inquiry);
        startWaiting();
    }

    private void startWaiting() {
        while (running < MAX_RUNNING && !waiting.isEmpty()) {
            Asked name = waiting.keySet().iterator().next();
            Inquiry inquiry = waiting.remove(name);
            if (inquiry != null && !name.dropped) {
                running++;
                List<InetAddress> preferred = name.memory.known().addresses();
                inquiry.askFallback(
                        name.resolvedAs,
                        name.families(inquiry.policy()),
                        answer -> loop.execute(() -> onAnswer(name, preferred, answer)));
            }
        }
    }

    private void onAnswer(Asked name, List<InetAddress> preferred, Answer answer) {
        running--;
        // If the name has moved meanwhile, the answer may name its former server.
        if (!name.dropped && preferred.equals(name.memory.known().addresses())) {
            whenDone.accept(name, answer);
        }
        startWaiting();
    }
}
