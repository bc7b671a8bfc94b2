package io.millrace.proxy.feature.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.millrace.proxy.feature.cache.FillEvent.Arrived;
import io.millrace.proxy.feature.cache.FillMachine.Role;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One seeded run of {@link FillMachineTest}: clients of one URL, each on a worker of its own, with the real store.
 *
 * <p>One thread plays all workers. Others take steps between the steps of a lookup, in the middle of a purge, and wherever
 * a fill reads the clock or changes its state without holding a lock.
 */
final class FillWorld {
    private static final String URL = "a/";
    private static final long SECOND = 1_000_000_000L;
    private static final byte[] PIECE = new byte[8 * 1024];
    private static final int SIZE = 1 << 20;
    private static final Variant.Scope SCOPE = new Variant.Scope("route", "pool", false, "");
    private static final Fills.Key KEY = new Fills.Key(URL, SCOPE, List.of(), 0);
    private static final CacheConfig CONFIG =
            new CacheConfig(false, null, List.of(), null, Duration.ZERO, Duration.ofDays(1), List.of());
    private static final CacheRequest REQUEST =
            new CacheRequest(URL, SCOPE, CacheRequest.Identity.ANONYMOUS, 0, Directives.parse(""), "");

    private final CacheStore store = new CacheStore(SIZE, maintenance -> {});
    private final List<Client> clients = new ArrayList<>();
    private final List<Request> requests = new ArrayList<>();
    /** For each body, how many purges had begun when it was requested. */
    private final Map<StoredBody, Integer> generations = new HashMap<>();

    private final SplittableRandom random;
    private final Set<String> reached;
    /** Whether time stands still and nothing fails or is removed. */
    private final boolean calm;

    private long nowNanos;
    private int purgesBegun;
    private int purgesDone;
    private int depth;

    FillWorld(long seed, Set<String> reached) {
        this.random = new SplittableRandom(seed);
        this.reached = reached;
        this.calm = oneIn(8);
    }

    void run() {
        int permits = calm ? 1 : random.nextInt(3);
        store.fills.background.acquireUninterruptibly(Fills.MAX_BACKGROUND - permits);
        for (int i = 0; i < 100; i++) {
            step();
            requests.forEach(Request::checkTimers);
        }
        assertTrue(!calm || requests.size() <= 1, "a second request for the same response");

        // The clients leave and the backend falls silent, so only timers can end the fills.
        depth = Integer.MAX_VALUE;
        for (int round = 0; round < 20; round++) {
            nowNanos += 3600 * SECOND;
            clients.forEach(Client::finish);
            requests.forEach(Request::tryTimer);
        }
        requests.forEach(each -> assertTrue(each.over && each.timers.isEmpty(), "a fill or its timer is left"));
        assertNull(store.fills.find(KEY));
        assertEquals(permits, store.fills.background.availablePermits(), "background permits");
        Fills.Watch watch = store.fills.watch(URL);
        store.fills.unwatch(URL, watch);
        assertNotSame(watch, store.fills.watch(URL), "a watch is left");
        store.invalidate(URL);
        assertEquals(0, store.memory.usedBytes(), "memory in use");
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    private void step() {
        List<Client> ready = new ArrayList<>(clients);
        ready.removeIf(each -> each.running || each.idle());
        int choice = calm ? -1 : random.nextInt(40);
        if (choice == 0 && purgesBegun == purgesDone) {
            purge();
        } else if (choice == 1) {
            store.remove(URL, evicted -> true);
        } else if (choice > 35) {
            nowNanos += oneIn(20) ? 60 * SECOND : random.nextLong(3 * SECOND);
        } else if (oneIn(1 + ready.size() * 2)) {
            clients.add(new Client());
        } else {
            ready.get(random.nextInt(ready.size())).takeTurn();
        }
    }

    /** Lets other workers run. Half of these pauses begin with a purge and a new client. */
    private void preempt() {
        if (depth == 0 && oneIn(4) && requests.stream().noneMatch(Thread::holdsLock)) {
            depth++;
            if (!calm && purgesBegun == purgesDone && oneIn(2)) {
                purge();
                Client late = new Client();
                clients.add(late);
                for (int i = 0; i < 3; i++) {
                    late.takeTurn();
                }
            }
            for (int left = random.nextInt(16); left > 0; left--) {
                step();
            }
            depth--;
        }
    }

    private void purge() {
        purgesBegun++;
        // It asks about a watch, if there is one, and twice about an entry. The last call holds the index's lock.
        Fills.Watch watch = store.fills.watch(URL);
        int[] calls = {0};
        store.purge(url -> {
            if (++calls[0] == 2) {
                preempt();
            }
            return true;
        });
        store.fills.unwatch(URL, watch);
        purgesDone++;
    }

    private long readClock() {
        preempt();
        return nowNanos;
    }

    /** Plays {@link CacheLookup} and its worker. */
    private final class Client implements FillMachine.Follower {
        final Deque<Runnable> tasks = new ArrayDeque<>();
        final int purgesBefore = purgesDone;
        /** The next part of the lookup. The worker does nothing else before it. */
        Runnable next = this::lookUp;

        Request own;
        Request used;
        StoredBody.Reader reader;
        Role role = Role.FIRST;
        boolean running;
        boolean waits;
        int events;

        boolean idle() {
            return next == null && tasks.isEmpty() && used == null && reader == null && (own == null || own.over);
        }

        void takeTurn() {
            running = true;
            Runnable part = next;
            next = null;
            if (part != null) {
                part.run();
            } else if (!tasks.isEmpty() && !oneIn(4)) {
                tasks.remove().run();
            } else if (oneIn(used == null || used.over ? 2 : 8)) {
                leave();
            } else if (own != null && !own.over && !own.tryTimer()) {
                own.receive();
            }
            running = false;
        }

        void finish() {
            while (next != null || !tasks.isEmpty()) {
                takeTurn();
            }
            leave();
        }

        void lookUp() {
            List<StoredResponse> seen = store.variants(URL, nowNanos);
            StoredResponse stored = seen.isEmpty() ? null : seen.get(0);
            if (stored == null || stored.leftNanos(CONFIG, nowNanos) <= 0 || !tryRead(stored)) {
                next = () -> fetch(seen, stored);
            }
        }

        void fetch(List<StoredResponse> seen, StoredResponse stored) {
            boolean collapses = calm || (role != Role.UNSTORED && !oneIn(4));
            if (collapses && store.fills.find(KEY) instanceof Request other) {
                next = () -> {
                    waits = other.join(this, nowNanos);
                    used = waits ? other : null;
                    next = waits ? null : this::lookUp;
                };
                return;
            }
            Request fill = new Request(this);
            if (collapses && !fill.tryOffer(seen)) {
                reached.add("offer refused");
                next = this::lookUp;
                return;
            }
            own = fill;
            used = fill;
            requests.add(fill);
            next = () -> fill.start(stored);
        }

        boolean tryRead(StoredResponse response) {
            assertTrue(generations.get(response.body) >= purgesBefore, "a client got a purged response");
            reader = response.body.open(() -> {});
            return reader != null;
        }

        @Override
        public boolean tryExecute(Runnable task) {
            events++;
            return tasks.add(task);
        }

        @Override
        public void onEvent(FillEvent event) {
            if (used == null) {
                return;
            }
            reached.add(
                    event instanceof FillEvent.Delayed
                            ? event.toString()
                            : event.getClass().getSimpleName());
            assertTrue(waits, "an event after the end of the wait");
            waits = event instanceof FillEvent.Begun;
            if (event instanceof Arrived arrived) {
                assertTrue(tryRead(arrived.response()) || used.failed, "a follower got a body that it cannot read");
            } else if (!waits) {
                leave();
                role = event == FillEvent.Delayed.STREAMING ? Role.UNSTORED : Role.RETRY;
                next = this::lookUp;
            }
        }

        void leave() {
            if (reader != null) {
                reader.close();
            }
            if (used != null) {
                used.leave(own == null ? this : null);
            }
            reader = null;
            used = null;
            waits = false;
        }
    }

    /** Plays {@link Fill} and its backend. */
    private final class Request extends FillMachine {
        final Map<Timer, Long> timers = new EnumMap<>(Timer.class);
        final RequestHead sent = RequestHeads.of("GET /", "a");
        final long createdNanos = nowNanos;
        final Client owner;
        int generation;
        int piecesLeft;
        boolean over;
        boolean failed;

        Request(Client owner) {
            super(new FillStorage(CONFIG, store, REQUEST, FillWorld.this::readClock), KEY, owner.role);
            this.owner = owner;
        }

        void start(StoredResponse stale) {
            generation = purgesBegun;
            storage.open(sent, stale);
            onStart(stale, nowNanos);
            assertEquals(stale != null, timers.containsKey(Timer.OVERDUE), "the deadline of a refresh");
        }

        void receive() {
            if (role == Role.UNSTORED || (!calm && oneIn(12))) {
                fail();
            } else if (body() == null) {
                receiveHead();
            } else if (piecesLeft-- > 0) {
                int count = !calm && body().length() < 0 && oneIn(4) ? SIZE / 6 / PIECE.length : 1;
                for (int i = 0; i < count; i++) {
                    onBody(Unpooled.wrappedBuffer(PIECE), PIECE.length, nowNanos);
                }
            } else {
                complete(!body().overflowed(), this::onEnd);
            }
        }

        void fail() {
            over = true;
            failed = true;
            abort();
            preempt();
            release(new FillEvent.Failed(Failure.ANSWER_CUT));
        }

        void receiveHead() {
            piecesLeft = random.nextInt(3);
            int status = storage.old() != null && !oneIn(3) ? 304 : 200;
            byte[] text = ("HTTP/1.1 " + status + " X\r\nETag: \"a\"\r\nCache-Control: max-age=3\r\nDate: none\r\n"
                            + (oneIn(2) ? "Content-Length: " + piecesLeft * PIECE.length : "Transfer-Encoding: chunked")
                            + "\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII);
            ResponseHead head = new ResponseHead(new HeadRules(1024, 1024, 10, HeadRules.UnderscoreNames.DROP));
            head.feed(text, 0, text.length);
            head.advance();
            if (status == 304) {
                reached.add("304");
                Arrived confirmed = storage.tryConfirm(sent, head);
                complete(true, () -> onComplete(confirmed));
                return;
            }
            Arrived stored = storage.tryStore(sent, head, head.framing(false));
            if (stored == null) {
                fail();
            } else {
                generations.put(stored.response().body, generation);
                onBegun(stored, nowNanos);
            }
        }

        void complete(boolean storable, Runnable end) {
            Map<Client, Integer> waiting = new HashMap<>();
            for (Client each : clients) {
                if (each.waits && each.tasks.isEmpty() && each.used.equals(store.fills.find(KEY))) {
                    waiting.put(each, each.events);
                }
            }
            over = true;
            end.run();
            // A retry that was withdrawn meanwhile keeps its followers.
            waiting.keySet()
                    .removeIf(each -> !each.waits || !(equals(each.used) || each.used.equals(store.fills.find(KEY))));
            if (storable && generation == purgesBegun && nowNanos - createdNanos < MAX_WAIT_NANOS) {
                waiting.forEach(
                        (each, events) -> assertTrue(each.events > events, "the first response left a client waiting"));
            }
        }

        boolean tryTimer() {
            Timer due = timers.entrySet().stream()
                    .filter(each -> each.getValue() <= nowNanos)
                    .min(Map.Entry.comparingByValue())
                    .map(Map.Entry::getKey)
                    .orElse(null);
            if (due != null) {
                timers.remove(due);
                onTimer(due);
            }
            return due != null;
        }

        void checkTimers() {
            if (owner.next == null && !timers.containsKey(Timer.STALL) && !timers.containsKey(Timer.OVERDUE)) {
                for (Client each : clients) {
                    assertFalse(each.waits && equals(each.used) && each.tasks.isEmpty(), "a wait without a timer");
                }
            }
            if (!over && owner.tasks.isEmpty() && !hasUsers()) {
                reached.add("background");
                assertNotNull(timers.get(Timer.BACKGROUND), "a fill without users has no time limit");
            }
        }

        boolean hasUsers() {
            return clients.stream().anyMatch(each -> equals(each.used));
        }

        @Override
        @SuppressWarnings("UnsynchronizedOverridesSynchronized") // Others run on both sides of the lock.
        void advance(State next) {
            preempt();
            super.advance(next);
            preempt();
        }

        @Override
        void setTimer(Timer timer, long delayNanos) {
            timers.put(timer, nowNanos + delayNanos);
        }

        @Override
        void cancelTimer(Timer timer) {
            timers.remove(timer);
        }

        @Override
        void execute(Runnable task) {
            owner.tasks.add(task);
        }

        @Override
        void cancelRequest() {
            assertFalse(over || hasUsers(), "a fill was cancelled while in use, or after its end");
            over = true;
        }
    }
}
