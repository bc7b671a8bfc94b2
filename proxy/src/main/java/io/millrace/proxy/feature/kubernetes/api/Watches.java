package io.millrace.proxy.feature.kubernetes.api;

import io.millrace.healthcheck.thread.Backoff;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.feature.discovery.KubernetesWatch;
import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.discovery.RegistryServer;
import io.millrace.proxy.net.loop.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Keeps a store current, with one watch and one thread for each kind. A failed watch leaves the objects as they were. */
@NullMarked
public final class Watches implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Watches.class);
    static final int NOT_FOUND = 404;
    private static final int FORBIDDEN = 403;
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(90);

    /** A server that has gone silent is noticed when a watch does not end after this time. */
    private static final Duration WATCH_TIME = Duration.ofSeconds(30);

    private static final Backoff BACKOFF = new Backoff(TimeUnit.MILLISECONDS.toNanos(250), TimeUnit.SECONDS.toNanos(4));

    /** An API server that is starting may not know its CRDs yet, so objects are dropped only after this many responses. */
    private static final int MISSES_UNTIL_REMOVED = 10;

    /** An object that did not fit is not kept, so only a new list can bring it back. */
    private static final long RETRY_IGNORED_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** A watch that was still connecting when it was to end is ended after this time. */
    private static final long END_WATCH_MILLIS = 100;

    private static final String WITHOUT_UNUSED_SECRETS =
            "?fieldSelector=type!%3Dhelm.sh/release.v1,type!%3Dkubernetes.io/service-account-token";

    private final ObjectStore store;
    private final LongSupplier clock;
    private final Runnable onChange;
    private final Runnable onEvent;
    private final UnwatchedKinds unwatched;
    private final List<OfKind> all;
    private final AtomicInteger recoveries = new AtomicInteger();
    private final CountDownLatch firstAttempts = new CountDownLatch(ObjectKind.values().length);

    /**
     * Both callbacks run on the thread of a watch.
     *
     * @param onChange called after a change that can affect traffic, and after a first list
     * @param onEvent called after any change, such as that of a status
     */
    public Watches(
            RegistryClients clients,
            RegistryServer server,
            ObjectStore store,
            ObjectKey configMap,
            LongSupplier clock,
            Runnable onChange,
            Runnable onEvent) {
        this.store = store;
        this.clock = clock;
        this.onChange = onChange;
        this.onEvent = onEvent;
        this.unwatched = new UnwatchedKinds(clients, server);
        this.all = Stream.of(ObjectKind.values())
                .map(kind -> new OfKind(kind, configMap, clients, server))
                .toList();
    }

    private static String target(ObjectKind kind, String apiVersion, ObjectKey configMap) {
        return switch (kind) {
            case SECRET -> kind.path("") + WITHOUT_UNUSED_SECRETS;
            case CONFIG_MAP -> kind.path(configMap.namespace()) + "?fieldSelector=metadata.name%3D" + configMap.name();
            default -> kind.path("", apiVersion);
        };
    }

    /** Starts, and waits until each first list has arrived or failed. */
    public void start(Duration patience) throws InterruptedException {
        for (OfKind each : all) {
            if (each.kind == ObjectKind.CA_CONFIG_MAP) {
                // The server cannot select them by key, so it would send every ConfigMap of the cluster.
                each.listed = true;
                firstAttempts.countDown();
            } else {
                each.start();
            }
        }
        var unused = firstAttempts.await(patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Lists the kinds that the store wants again. Returns false if that fails, or does not end by the deadline. */
    public boolean complete(long deadlineNanos) throws InterruptedException {
        synchronized (store) {
            while (!store.isComplete()) {
                all.stream().filter(each -> store.wantsList(each.kind)).forEach(OfKind::listAgain);
                if (problem() != null || clock.getAsLong() - deadlineNanos > 0) {
                    return false;
                }
                store.wait(END_WATCH_MILLIS);
            }
            return true;
        }
    }

    /** Whether each kind has been listed once. */
    public boolean listed() {
        return all.stream().allMatch(each -> each.listed);
    }

    /** Whether the server is back, but some kinds have not tried it yet. Their old objects may not suit the new ones. */
    public boolean catchingUp() {
        return all.stream().anyMatch(each -> each.problem != null && each.recoveriesTried != recoveries.get());
    }

    /** Why the store may be out of date; null if it is current. */
    public @Nullable String problem() {
        return all.stream()
                .map(each -> each.problem)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(listed() ? null : "waiting for the first lists from the API server");
    }

    /** One line for each kind whose CRD is too old, or that may not be listed. */
    public Stream<String> warnings() {
        return unwatched.warnings();
    }

    @Override
    public void close() {
        for (OfKind each : all) {
            each.thread.shutdownNow();
            each.watch.close();
        }
    }

    private final class OfKind implements KubernetesWatch.Sink {
        final ScheduledExecutorService thread;
        volatile KubernetesWatch watch;
        volatile boolean listed;
        volatile @Nullable String problem;

        /** The value of {@link #recoveries} when its last failed attempt began. */
        volatile int recoveriesTried;

        private final ObjectKind kind;

        /** One for each of the kind's API versions. */
        private final List<KubernetesWatch> versions;

        private final RandomGenerator random = new SplittableRandom(Seeds.next());

        /** During a list, the objects that it has not had yet. */
        private Set<ObjectKey> unseen = new HashSet<>();

        private final AtomicBoolean started = new AtomicBoolean();
        private boolean attempted;
        private boolean wasServed;
        private boolean listing;
        private int failures;
        private int misses;
        private long retryIgnoredNanos = clock.getAsLong() + RETRY_IGNORED_NANOS;

        OfKind(ObjectKind kind, ObjectKey configMap, RegistryClients clients, RegistryServer server) {
            this.kind = kind;
            this.thread = OnDemandThread.named("millrace-kubernetes-" + kind.title());
            this.versions = kind.apiVersions().stream()
                    .map(each -> new KubernetesWatch(
                            clients, server, target(kind, each, configMap), LIST_TIMEOUT, WATCH_TIME, this))
                    .toList();
            this.watch = versions.getFirst();
        }

        void start() {
            if (started.compareAndSet(false, true)) {
                thread.execute(this::poll);
            }
        }

        void listAgain() {
            watch.close();
            start();
        }

        private void poll() {
            long revision = store.revision(kind);
            boolean wasListed = listed;
            int recoveriesBefore = recoveries.get();
            long pauseNanos;
            try {
                listing = false;
                retryIgnored();
                nextOfAnyVersion();
                wasServed = true;
                store.setUnknown(kind, false);
                // A server that lists but refuses to watch must get the back-off too.
                failures = listing ? failures : 0;
                misses = 0;
                unwatched.onWatched(kind);
                if (problem != null) {
                    recoveries.incrementAndGet();
                }
                problem = null;
                pauseNanos = watch.pauseNanos();
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return;
            } catch (IOException | RuntimeException | VirtualMachineError e) {
                recoveriesTried = recoveriesBefore;
                onFailure(e);
                pauseNanos = Math.max(BACKOFF.nanos(++failures, random), RegistryClients.retryAfterNanos(e));
            }
            if (!attempted) {
                attempted = true;
                firstAttempts.countDown();
            }
            (revision != store.revision(kind) || wasListed != listed ? onChange : onEvent).run();
            var unused = thread.schedule(this::poll, pauseNanos, TimeUnit.NANOSECONDS);
        }

        /** A CRD can be replaced with one of another version at any time. */
        private void nextOfAnyVersion() throws IOException, InterruptedException {
            for (int left = versions.size() - 1; ; left--) {
                try {
                    next();
                    return;
                } catch (RegistryClients.StatusException e) {
                    if (e.status() != NOT_FOUND) {
                        throw e;
                    }
                    int index = (versions.indexOf(watch) + 1) % versions.size();
                    watch = versions.get(index);
                    store.setApiVersion(kind, kind.apiVersions().get(index));
                    if (left == 0) {
                        throw e;
                    }
                }
            }
        }

        private void next() throws IOException, InterruptedException {
            if (store.wantsList(kind)) {
                watch.reset();
            }
            try {
                watch.next();
            } catch (IOException e) {
                // A watch that was closed for a new list has not failed.
                if (listing || !store.wantsList(kind)) {
                    throw e;
                }
            }
        }

        private void retryIgnored() {
            if (clock.getAsLong() - retryIgnoredNanos > 0) {
                retryIgnoredNanos = clock.getAsLong() + RETRY_IGNORED_NANOS;
                if (store.ignored().stream().anyMatch(key -> key.kind() == kind)) {
                    watch.reset();
                }
            }
        }

        private void onFailure(Throwable failure) {
            int status = failure instanceof RegistryClients.StatusException e ? e.status() : 0;
            if (status == NOT_FOUND
                    && kind.isOptional()
                    && (store.count(kind) == 0 || ++misses >= MISSES_UNTIL_REMOVED)) {
                listNothing(false);
                unwatched.onMissing(kind, clock.getAsLong());
                return;
            }
            if (status == FORBIDDEN && kind.mayBeForbidden() && !wasServed && toleratesRefusal()) {
                return;
            }
            store.setUnknown(kind, true);
            String text = "cannot watch " + kind.title() + " objects: "
                    + Refused.printable(
                            String.valueOf(failure instanceof IOException ? failure.getMessage() : failure));
            // A lost server fails all kinds, and needs one line.
            if (!thread.isShutdown() && all.stream().allMatch(each -> each.problem == null)) {
                LOG.warn("kubernetes: {}", text);
            }
            problem = text;
        }

        private boolean toleratesRefusal() {
            try {
                boolean isInstalled = unwatched.isInstalled(kind);
                listNothing(isInstalled);
                if (isInstalled) {
                    unwatched.onForbidden(kind);
                } else {
                    unwatched.onWatched(kind);
                }
                return true;
            } catch (IOException | RuntimeException undecided) {
                return false;
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return false;
            }
        }

        private void listNothing(boolean mayExist) {
            store.setUnknown(kind, mayExist);
            beginList();
            endList();
            problem = null;
        }

        @Override
        public void beginList() {
            listing = true;
            store.beginList(kind);
            store.list(kind, null).forEach(object -> unseen.add(object.key()));
            store.ignored().stream().filter(key -> key.kind() == kind).forEach(unseen::add);
        }

        @Override
        public void put(JsonNode object) {
            unseen.remove(ObjectKey.of(kind, object));
            store.put(kind, object);
        }

        @Override
        public void remove(JsonNode object) {
            store.remove(ObjectKey.of(kind, object));
        }

        @Override
        public void endList() {
            synchronized (store) {
                unseen.forEach(store::remove);
                store.endList(kind);
            }
            unseen = new HashSet<>();
            listed = true;
        }
    }
}
