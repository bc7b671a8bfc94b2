package io.millrace.proxy.lab.site;

import io.millrace.proxy.testing.Pace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/**
 * Requests for {@link Service#STOCK} at a fixed rate while some backends are slow. The users then wait, and send too few
 * requests to prove the slowness.
 */
record Visitors(Site site, History history, SiteNode node, SplittableRandom random) {
    private static final Duration INTERVAL = Duration.ofMillis(100);
    private static final int MAX_VISITORS = 40;

    Void arrive(BooleanSupplier goOn) throws Exception {
        while (goOn.getAsBoolean()) {
            if (someAreSlow()) {
                visitWhile(() -> goOn.getAsBoolean() && someAreSlow());
            }
            Pace.pause(INTERVAL);
        }
        return null;
    }

    private boolean someAreSlow() {
        long slow = Backend.ALL.stream()
                .filter(name -> site.outages.has(name, Kind.SLOW))
                .count();
        return slow > 0 && slow < Backend.ALL.size();
    }

    private void visitWhile(BooleanSupplier goOn) throws Exception {
        Queue<User> idle = new ArrayBlockingQueue<>(MAX_VISITORS);
        List<Future<Boolean>> visits = new ArrayList<>();
        int visitors = 0;
        while (goOn.getAsBoolean()) {
            if (idle.isEmpty() && visitors < MAX_VISITORS) {
                idle.add(new User(site, history, "visitor-" + visitors++, node, Service.STOCK, random.split()));
            }
            User visitor = idle.poll();
            if (visitor != null) {
                visits.add(site.threads.start(() -> {
                    history.calls.add(visitor.call());
                    return idle.add(visitor);
                }));
            }
            Pace.pause(INTERVAL);
        }
        for (Future<Boolean> visit : visits) {
            visit.get();
        }
        for (User visitor : idle) {
            visitor.disconnect();
        }
    }
}
