package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.ModelPage.LINE_BYTES;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.feature.cache.ModelPage.User;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One seed of {@link CacheModelIT}: rounds of overlapping requests for one page, which may change between rounds. The seed
 * decides what the backend does with each request, and so what its client would get without a cache.
 *
 * <p>A stuck request or reader is released only when the other clients of its round are done. So a client that waits for
 * it runs into its socket's timeout, and no duration has to be judged.
 */
final class ModelRun {

    /** How long after a failure the manual allows a stale response, with a margin for a busy machine. */
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private enum Fate {
        HEALTHY,
        READS_LATE,
        FAILS,
        HANGS,
        CUT_HALFWAY,
        STALLS_HALFWAY
    }

    /** @param from the start of its range; -1 for none */
    private record Visit(int id, int round, User user, Fate fate, boolean reload, int from, AtomicInteger forwarded) {

        boolean served() {
            return fate == Fate.HEALTHY || fate == Fate.READS_LATE;
        }

        @Override
        public String toString() {
            return "#%d round %d %s %s%s%s"
                    .formatted(
                            id, round, user.name(), fate, reload ? " no-cache" : "", from < 0 ? "" : " range " + from);
        }
    }

    final long seed;
    final ModelPage page;

    private final Random random;
    private final List<Visit> visits = new CopyOnWriteArrayList<>();
    private final List<CompletableFuture<Void>> releases = new CopyOnWriteArrayList<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final AtomicInteger version = new AtomicInteger();
    private final AtomicInteger failing = new AtomicInteger();
    private volatile long failedNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);

    ModelRun(long seed) {
        this.seed = seed;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.page = ModelPage.draw(random);
    }

    /** Returns the violations of the rules. */
    List<String> play(InetSocketAddress node) throws Exception {
        int rounds = page.usual().isZero() && !page.large() ? 5 : 2;
        try (Background threads = new Background()) {
            for (int round = 0; round < rounds && violations.isEmpty(); round++) {
                if (round == 4) {
                    pass(AFTER_FAILURE);
                }
                version.addAndGet(random.nextInt(4) == 0 ? 0 : 1);
                playRound(round, node, threads);
            }
        }
        return violations.stream()
                .map(each -> "seed %d: %s%n  %s%n  %s".formatted(seed, each, page, visits))
                .toList();
    }

    private void playRound(int round, InetSocketAddress node, Background threads) throws Exception {
        CompletableFuture<Void> release = new CompletableFuture<>();
        releases.add(release);
        List<Future<Void>> healthy = new ArrayList<>();
        List<Future<Void>> others = new ArrayList<>();
        boolean troubled = page.large() || random.nextBoolean();
        int clients = 2 + random.nextInt(3);
        try {
            for (int i = 0; i < clients; i++) {
                Visit visit = draw(round, troubled && (i == 0 || random.nextInt(4) == 0));
                Future<Void> done = threads.start(() -> request(visit, node));
                (visit.fate() == Fate.HEALTHY ? healthy : others).add(done);
                if (i == 0 && !visit.served()) {
                    Await.until(
                            "the first request is handled",
                            () -> visit.forwarded().get() > 0 || done.isDone());
                }
            }
            for (Future<Void> each : healthy) {
                each.get();
            }
        } finally {
            release.complete(null);
        }
        for (Future<Void> each : others) {
            each.get();
        }
    }

    private Visit draw(int round, boolean troubled) {
        Fate trouble = page.large() ? Fate.READS_LATE : Fate.values()[1 + random.nextInt(Fate.values().length - 1)];
        Visit visit = new Visit(
                visits.size(),
                round,
                page.users()
                        .get(
                                random.nextInt(3) == 0
                                        ? 0
                                        : random.nextInt(page.users().size())),
                troubled ? trouble : Fate.HEALTHY,
                random.nextInt(8) == 0,
                random.nextInt(5) == 0 ? random.nextInt(2) * LINE_BYTES : -1,
                new AtomicInteger());
        visits.add(visit);
        return visit;
    }

    /** Time that passes is an event of the model: a slow page, or a period without requests. */
    private static void pass(Duration time) {
        new CompletableFuture<Void>()
                .completeOnTimeout(null, time.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    // ---- the backend

    /** Returns whether the connection can take another request. */
    boolean respond(WireRequest request, BackendConnection connection) throws IOException {
        Visit visit = visits.get(Integer.parseInt(request.fields().one("X-Correlation-Id")));
        if (visit.forwarded().incrementAndGet() > 1 && visit.served() && !page.mayShare(visit.user(), visit.user())) {
            violations.add("sent to the backend twice: " + visit);
        }
        if (visit.served()) {
            pass(page.usual());
            connection.send(page.response(request, visit.user(), version.get(), true));
            return true;
        }
        failing.incrementAndGet();
        try {
            boolean halfway = visit.fate() == Fate.CUT_HALFWAY || visit.fate() == Fate.STALLS_HALFWAY;
            if (halfway) {
                connection.send(page.response(request, visit.user(), version.get(), false));
            }
            if (visit.fate() == Fate.HANGS || visit.fate() == Fate.STALLS_HALFWAY) {
                releases.get(visit.round()).join();
            }
            if (!halfway) {
                connection.send("HTTP/1.1 500 Error\r\nContent-Length: 0\r\n\r\n");
            }
            return !halfway;
        } finally {
            failedNanos = System.nanoTime();
            failing.decrementAndGet();
        }
    }

    // ---- the clients

    private Void request(Visit visit, InetSocketAddress node) {
        List<String> headers = new ArrayList<>(
                List.of("X-Correlation-Id: " + visit.id(), visit.user().header()));
        if (visit.reload()) {
            headers.add("Cache-Control: no-cache");
        }
        if (visit.from() >= 0) {
            headers.add("Range: bytes=" + visit.from() + "-");
        }
        long begunNanos = System.nanoTime();
        try (Socket socket = new Socket(node.getAddress(), node.getPort());
                RawClient client = RawClient.over(socket)) {
            socket.setSoTimeout(30_000);
            client.send(CachedSite.request("/" + seed, headers.toArray(String[]::new)));
            if (visit.fate() == Fate.READS_LATE) {
                releases.get(visit.round()).join();
            }
            WireResponse response = client.response();
            if (response.status() == 200 || response.status() == 206) {
                judge(visit, response, begunNanos);
            } else if (visit.served()) {
                violations.add("status " + response.status() + " from a healthy backend: " + visit);
            }
        } catch (IOException failure) {
            if (visit.served()) {
                violations.add("no whole response from a healthy backend: " + visit + ", " + failure);
            }
        }
        return null;
    }

    private void judge(Visit visit, WireResponse response, long begunNanos) {
        byte[] body = response.body();
        int length = page.lines() * LINE_BYTES - (response.status() == 206 ? visit.from() : 0);
        if (body.length != length || !Arrays.equals(body, 0, length - LINE_BYTES, body, LINE_BYTES, length)) {
            violations.add("a truncated or mixed body: " + visit);
            return;
        }
        String[] line = new String(body, 0, LINE_BYTES, ISO_8859_1).strip().split(" +", -1);
        User madeFor = page.users().stream()
                .filter(user -> user.name().equals(line[0]))
                .findFirst()
                .orElseThrow();
        boolean reused = !madeFor.equals(visit.user()) || visit.forwarded().get() == 0;
        if (reused && !page.mayShare(madeFor, visit.user())) {
            violations.add("a response that may not be shared: " + madeFor.name() + "'s to " + visit);
        }
        if (Integer.parseInt(line[1]) < version.get() && !page.mayBeOld(visit.reload(), inOutage(begunNanos))) {
            violations.add("an old page from a healthy backend: " + visit + ", " + CachedSite.status(response));
        }
    }

    /** A machine that stands still for seconds is an outage too. */
    private boolean inOutage(long begunNanos) {
        return failing.get() > 0
                || begunNanos - failedNanos < AFTER_FAILURE.plus(page.usual()).toNanos()
                || System.nanoTime() - begunNanos >= PATIENCE.plus(page.usual()).toNanos();
    }
}
