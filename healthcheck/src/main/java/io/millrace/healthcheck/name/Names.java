package io.millrace.healthcheck.name;

import io.millrace.healthcheck.probe.Wire;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses of host names, kept up to date: asked for again when an answer's time is over, kept when there is no answer.
 *
 * <p>The hosts file comes first, then DNS for the name as written, then the search list for a name that has never resolved as
 * written. A final dot turns the search list off. The hosts file and {@code resolv.conf} are read by {@link #apply} and
 * {@link #checkSystemFiles}.
 *
 * <p>Threading: any thread but the loop for those two, which read files, and {@link #stop}; any thread for {@link #refresh} and what is
 * known. Everything else runs on the loop of the {@link Wire} and blocks it nowhere.
 * <br>Limits: {@value #MAX_ADDRESSES} addresses for each name, the others are counted; {@value #MAX_UNDER_WAY} names asked for
 * at once, the others wait for their turn; changes within {@value #GATHER_MILLIS} ms are told together.
 */
public final class Names {

    /** About as many IPv6 addresses as fit into one DNS response; each becomes an endpoint with probes of its own. */
    public static final int MAX_ADDRESSES = 2000;

    /** One query at a time for each: 32 sockets at most, and a burst that no name server takes for an attack. */
    private static final int MAX_UNDER_WAY = 32;

    /** Names that change together are one change for who listens, which costs as much as a reload; 50 ms is no delay beside a TTL. */
    private static final long GATHER_MILLIS = 50;

    /** As probes have: enough to drift apart within some rounds. */
    private static final int JITTER_PERCENT = 10;

    /** Long enough for a second name server to answer where the first is silent. */
    private static final long STORED_AFTER_MILLIS = 2_500;

    /** How long {@link #apply} waits for the other family of a name that has its preferred addresses. */
    private static final long FALLBACK_WAIT_MILLIS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(Names.class);

    /** Who wants to know. Threading: the loop; must not block. Errors: what it throws is logged. */
    public interface Listener {
        /** The addresses of at least one name are others now. */
        void onChange(Map<String, KnownName> known);

        /** A name stopped resolving; its last addresses stay until {@link Names#forget} drops them. */
        void onLost(String name, KnownName known);

        /** A name resolves again. */
        void onBack(String name, KnownName known);
    }

    private final Wire wire;
    private final LongSupplier nanoClock;
    private final SplittableRandom random;
    private final Listener listener;
    private final SystemFiles files;
    private final NameCounters counters = new NameCounters();
    private final Map<String, Asked> asked = new HashMap<>();
    private final Deque<Asked> waiting = new ArrayDeque<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private final Map<String, List<InetAddress>> inherited = new HashMap<>();
    private final FallbackLookups fallbacks;
    private Inquiry inquiry;
    private int underWay;
    private boolean gathering;
    private boolean addressesChanged;
    private boolean stopped;
    private volatile Map<String, KnownName> known = Map.of();
    private volatile @Nullable AddressStore store;

    private record Waiter(Set<String> names, CompletableFuture<Map<String, KnownName>> done) {}

    /** @param nanoClock monotonic, for the instants of {@link KnownName} */
    public Names(Wire wire, LongSupplier nanoClock, long seed, Listener listener) {
        this(wire, nanoClock, seed, listener, new SystemFiles());
    }

    Names(Wire wire, LongSupplier nanoClock, long seed, Listener listener, SystemFiles files) {
        this.files = files;
        this.wire = wire;
        this.nanoClock = nanoClock;
        this.random = new SplittableRandom(seed);
        this.listener = listener;
        this.fallbacks = new FallbackLookups(task -> wire.loop().execute(task), this::onFallback);
    }

    /**
     * Asks for these names from now on and for no others. What is known of a name stays known, and it is resolved again.
     *
     * @return what is known, as soon as each of the names had an answer or a failure, or has its stored addresses
     */
    public synchronized CompletableFuture<Map<String, KnownName>> apply(NamePolicy policy, Set<String> names) {
        if (!known.isEmpty()) {
            // The store keeps a removed name for a while, and must have its last addresses.
            save();
        }
        SystemNames system = names.isEmpty() ? null : files.read();
        Set<String> wanted = Set.copyOf(names);
        CompletableFuture<Map<String, KnownName>> done = new CompletableFuture<>();
        wire.loop().execute(() -> {
            if (stopped) {
                done.complete(known);
                return;
            }
            switchTo(policy, system, wanted);
            waiters.add(new Waiter(new HashSet<>(wanted), done));
            waiters.forEach(waiter -> waiter.names().removeIf(this::settled));
            tellWaiters();
        });
        return done;
    }

    /**
     * Resolves these names again before their TTL is over, as when their addresses fail. It may be called at any rate: such a lookup
     * follows the previous one by the longer of {@link NamePolicy#minTtl} and {@link NamePolicy#negativeTtl}.
     */
    public void refresh(Set<String> names) {
        Set<String> wanted = Set.copyOf(names);
        wire.loop().execute(() -> wanted.forEach(name -> askEarly(asked.get(name))));
    }

    /**
     * Drops addresses that have failed, by name, because another server may get them. It affects only names whose last answer was
     * NXDOMAIN or had no address, so call it again while an address keeps failing. Threading: any thread.
     */
    public void forget(Map<String, Set<InetAddress>> failed) {
        Map<String, Set<InetAddress>> copy = Map.copyOf(failed);
        wire.loop().execute(() -> copy.forEach((name, addresses) -> forget(asked.get(name), addresses)));
    }

    private void forget(Asked name, Set<InetAddress> addresses) {
        if (name != null && name.memory.forget(addresses)) {
            name.held4.forget(addresses);
            name.held6.forget(addresses);
            counters.changes().increment();
            addressesChanged = true;
            gather();
            askEarly(name);
        }
    }

    /** Gives the new names of the next {@link #apply} addresses to keep if their lookups fail. */
    public void inherit(Map<String, List<InetAddress>> addresses) {
        Map<String, List<InetAddress>> copy = Map.copyOf(addresses);
        wire.loop().execute(() -> inherited.putAll(copy));
    }

    /**
     * Uses stored addresses for a name whose first lookup fails, or takes more than {@value #STORED_AFTER_MILLIS} ms.
     * Call it before the first {@link #apply}, and {@link #save} about once a second from then on.
     */
    public void useStore(AddressStore addresses) {
        store = addresses;
    }

    /** Passes what is known to the store, if there is one. Threading: any thread. */
    public void save() {
        AddressStore to = store;
        if (to != null) {
            to.update(known);
        }
    }

    private void restoreIfUnanswered(Asked name) {
        if (!name.dropped && !name.stored.isEmpty()) {
            restore(name);
            addressesChanged = true;
            gather();
            release(name);
        }
    }

    private static void restore(Asked name) {
        if (!name.stored.isEmpty()) {
            name.memory.restore(name.stored);
            name.memory.pairWith(name.storedFallback);
            name.stored = List.of();
        }
    }

    private void askEarly(Asked name) {
        if (name == null || name.underWay) {
            return;
        }
        NamePolicy policy = inquiry.policy();
        long spacingNanos =
                Math.max(policy.minTtl().toNanos(), policy.negativeTtl().toNanos());
        askWithin(name, Math.max(0, spacingNanos - (nanoClock.getAsLong() - name.answeredNanos)));
    }

    private void askWithin(Asked name, long waitNanos) {
        if (waitNanos < name.next.getDelay(TimeUnit.NANOSECONDS)) {
            name.cancelNext();
            askLater(name, waitNanos);
        }
    }

    private void askLater(Asked name, long waitNanos) {
        name.next = wire.loop().schedule(() -> ask(name), waitNanos, TimeUnit.NANOSECONDS);
    }

    /** Resolves all names again if the hosts file or {@code resolv.conf} has changed. Costs two {@code stat} calls if not. */
    public synchronized void checkSystemFiles() {
        if (files.changed()) {
            SystemNames system = files.read();
            wire.loop().execute(() -> {
                if (!stopped && inquiry != null && replaceInquiry(inquiry.policy(), system)) {
                    asked.values().forEach(this::ask);
                }
            });
        }
    }

    /** Returns whether policy or system differ from those in use. */
    private boolean replaceInquiry(NamePolicy policy, SystemNames system) {
        Inquiry before = inquiry;
        if (before != null && before.isOf(policy, system)) {
            return false;
        }
        inquiry = new Inquiry(wire, policy, system);
        if (before != null) {
            before.close();
        }
        return true;
    }

    private void switchTo(NamePolicy policy, SystemNames system, Set<String> wanted) {
        asked.values().removeIf(each -> {
            if (!wanted.contains(each.name)) {
                each.drop();
                return true;
            }
            return false;
        });
        if (system != null) {
            replaceInquiry(policy, system);
            asked.values().forEach(this::ask);
        }
        for (String name : wanted) {
            if (!asked.containsKey(name)) {
                Asked added = new Asked(name);
                added.memory.inherit(inherited.getOrDefault(name, List.of()));
                if (store != null && !inherited.containsKey(name)) {
                    added.stored = store.stored(name);
                    added.storedFallback = store.storedFallback(name);
                } else if (store != null && store.stored(name).equals(inherited.get(name))) {
                    added.memory.pairWith(store.storedFallback(name));
                }
                if (!added.stored.isEmpty()) {
                    wire.loop().schedule(() -> restoreIfUnanswered(added), STORED_AFTER_MILLIS, TimeUnit.MILLISECONDS);
                }
                asked.put(name, added);
                ask(added);
            }
        }
        inherited.clear();
        publish();
    }

    private void ask(Asked name) {
        name.cancelNext();
        if (!name.underWay) {
            name.underWay = true;
            waiting.add(name);
        }
        askWaiting();
    }

    private void askWaiting() {
        while (underWay < MAX_UNDER_WAY && !waiting.isEmpty()) {
            Asked next = waiting.remove();
            underWay++;
            counters.lookups().increment();
            Inquiry with = inquiry;
            with.ask(
                    next.name,
                    next.resolvedAs,
                    next.families(with.policy()),
                    result -> wire.loop().execute(() -> onAnswers(next, with, result)));
        }
    }

    private void onAnswers(Asked name, Inquiry with, Resolution.Result result) {
        underWay--;
        name.underWay = false;
        if (!name.dropped && !stopped) {
            if (with == inquiry) {
                take(name, result);
            } else {
                ask(name);
            }
        }
        if (!stopped) {
            askWaiting();
        }
    }

    private void take(Asked name, Resolution.Result result) {
        KnownName before = name.memory.known();
        restore(name);
        NamePolicy policy = inquiry.policy();
        long nowNanos = nanoClock.getAsLong();
        int leftOutBefore = name.memory.leftOut();
        NamePolicy.Families families = chooseFamily(name, result.ipv4().addresses(), result.ipv6());
        name.memory.onAnswers(
                name.held4.extend(result.ipv4(), policy.holdObsolete(), nowNanos),
                name.held6.extend(result.ipv6(), policy.holdObsolete(), nowNanos),
                families,
                nowNanos);
        Answer other = families == NamePolicy.Families.IPV6_FIRST ? result.ipv4() : result.ipv6();
        boolean asksFallback = other.equals(Resolution.NOT_NEEDED);
        if (!asksFallback) {
            name.memory.onFallback(other);
        }
        name.answered = true;
        name.answeredNanos = nowNanos;
        noteFullName(name, result);
        if (leftOutBefore == 0 && name.memory.leftOut() > 0) {
            LOG.warn("host name {} has more than {} addresses; the rest are not used", name.name, MAX_ADDRESSES);
        }
        KnownName after = name.memory.known();
        counters.addressesLeftOut().add(name.memory.leftOut());
        if (after.lost()) {
            counters.failures().increment();
        }
        if (before.lost() != after.lost()) {
            guarded(() -> {
                if (after.lost()) {
                    listener.onLost(name.name, after);
                } else {
                    listener.onBack(name.name, after);
                }
            });
        }
        if (!before.addresses().equals(after.addresses()) || !Objects.equals(before.fallback(), after.fallback())) {
            counters.changes().increment();
            addressesChanged = true;
        }
        if (!before.equals(after)) {
            gather();
        }
        askLater(name, withJitter(name.memory.untilNext(policy)));
        if (asksFallback) {
            fallbacks.add(name, inquiry);
        }
        if (asksFallback && !waiters.isEmpty()) {
            wire.loop().schedule(() -> release(name), FALLBACK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            release(name);
        }
    }

    private void onFallback(Asked name, Answer answer) {
        KnownName before = name.memory.known();
        NamePolicy.Families families = name.families(inquiry.policy());
        if (!name.underWay && chooseFamily(name, before.addresses(), answer) != families) {
            name.cancelNext();
            take(
                    name,
                    families == NamePolicy.Families.IPV4_FIRST
                            ? new Resolution.Result(name.resolvedAs, Resolution.NOT_NEEDED, answer)
                            : new Resolution.Result(name.resolvedAs, answer, Resolution.NOT_NEEDED));
            return;
        }
        name.memory.onFallback(answer);
        if (!name.underWay && name.memory.known().fallback() != null) {
            askWithin(name, withJitter(name.memory.untilNext(inquiry.policy())));
        }
        if (!before.equals(name.memory.known())) {
            addressesChanged = true;
            gather();
        }
        release(name);
    }

    private NamePolicy.Families chooseFamily(Asked name, List<InetAddress> ofOneFamily, Answer other) {
        return name.familyChoice.choose(
                inquiry.policy().families(),
                Stream.concat(ofOneFamily.stream(), other.addresses().stream()).toList());
    }

    /** No {@link #apply} waits for this name any longer. */
    private void release(Asked name) {
        waiters.forEach(waiter -> waiter.names().remove(name.name));
        tellWaiters();
    }

    private static void noteFullName(Asked name, Resolution.Result result) {
        if (result.usable() && !result.fullName().equals(name.resolvedAs)) {
            name.resolvedAs = result.fullName();
            if (!name.resolvedAs.equals(name.name)) {
                LOG.info("host name {} resolves as {} through the search list", name.name, name.resolvedAs);
            }
        }
    }

    private boolean settled(String name) {
        return !asked.containsKey(name) || asked.get(name).answered;
    }

    /** Later by up to a tenth, so that an answer's time is over and names are not asked for all at once. */
    private long withJitter(Duration wait) {
        long nanos = wait.toNanos();
        return nanos + random.nextLong(1 + nanos / 100 * JITTER_PERCENT);
    }

    private void gather() {
        if (!gathering) {
            gathering = true;
            wire.loop().schedule(this::tell, GATHER_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void tell() {
        gathering = false;
        if (!stopped) {
            publish();
        }
        if (!stopped && addressesChanged) {
            addressesChanged = false;
            guarded(() -> listener.onChange(known));
        }
    }

    /** What a listener gets wrong must not keep a name from being asked for again. */
    private static void guarded(Runnable telling) {
        try {
            telling.run();
        } catch (Throwable e) {
            LOG.error("news of a host name was lost", e);
        }
    }

    private void tellWaiters() {
        for (Waiter waiter : List.copyOf(waiters)) {
            if (waiter.names().isEmpty()) {
                waiters.remove(waiter);
                publish();
                waiter.done().complete(known);
            }
        }
    }

    private void publish() {
        Map<String, KnownName> next = new HashMap<>();
        asked.forEach((name, state) -> next.put(name, state.memory.known()));
        known = Map.copyOf(next);
    }

    /** What is known now, by name; names without any address are in it. */
    public Map<String, KnownName> known() {
        return known;
    }

    public NameCounters counters() {
        return counters;
    }

    /** Asks nothing more. Returns at once; what is under way on the loop ends by itself. */
    public void stop() {
        AddressStore to = store;
        if (to != null) {
            to.update(known);
            to.flush();
        }
        wire.loop().execute(() -> {
            stopped = true;
            asked.values().forEach(Asked::drop);
            asked.clear();
            waiting.clear();
            waiters.forEach(waiter -> waiter.done().complete(known));
            waiters.clear();
            if (inquiry != null) {
                inquiry.close();
            }
        });
    }
}
