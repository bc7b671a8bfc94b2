package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * All that a translation may read, and the results of its steps. A step is a {@link Query}. It runs again only if something
 * that it has read has changed, and an equal result keeps its identity, so that a change stops there.
 *
 * <p>Threading: one thread at a time. Limits: it keeps only the results that the last round has used.
 */
@NullMarked
public final class Inputs {

    /** A pure function of its own components and of what it reads. Write it as a record: equal queries share a result. */
    public interface Query<V> {
        V compute(Inputs inputs);
    }

    /** A query that reads nothing, and whose mutable result also outlasts a change of the section {@code kubernetes}. */
    interface Memory<V> extends Query<V> {}

    /** A result that the translation itself has read, and that has changed since. */
    public record Revised(Object before, Object after) {}

    /** A read of the store, the file or the machine. */
    private interface Lookup<V> extends Query<V> {
        /** Called before the first read. */
        default void announce(ObjectStore store) {}
    }

    private record One(ObjectKey key) implements Lookup<Optional<ApiObject>> {
        @Override
        public void announce(ObjectStore store) {
            store.need(key);
        }

        @Override
        public Optional<ApiObject> compute(Inputs inputs) {
            return Optional.ofNullable(inputs.store.get(key)).map(ObjectStore.Stored::object);
        }
    }

    private record Many(ObjectKind kind, @Nullable String group) implements Lookup<List<ApiObject>> {
        @Override
        public void announce(ObjectStore store) {
            if (group != null) {
                store.need(kind, group);
            }
        }

        @Override
        public List<ApiObject> compute(Inputs inputs) {
            return inputs.store.list(kind, group);
        }
    }

    private record ThisMachine() implements Lookup<Machine> {
        @Override
        public Machine compute(Inputs inputs) {
            return inputs.machine;
        }
    }

    private record FileRevision() implements Lookup<Long> {
        @Override
        public Long compute(Inputs inputs) {
            return inputs.fileRevision;
        }
    }

    private record IngressListeners() implements Query<List<ListenerConfig>> {
        @Override
        public List<ListenerConfig> compute(Inputs inputs) {
            return inputs.file().listeners().stream()
                    .filter(each -> inputs.settings.ingress().listeners().containsKey(each.name()))
                    .toList();
        }
    }

    private record StoreShortage() implements Lookup<ObjectStore.Shortage> {
        @Override
        public ObjectStore.Shortage compute(Inputs inputs) {
            return inputs.store.shortage();
        }
    }

    private record GatewayClaims() implements Lookup<List<HostClaim.Use>> {
        @Override
        public List<HostClaim.Use> compute(Inputs inputs) {
            return inputs.gatewayClaims;
        }
    }

    private static final class Result {
        final Query<?> query;
        final List<Result> readers = new ArrayList<>(1);
        List<Result> reads = List.of();

        /** Null if the query has not run, or has thrown. */
        @Nullable
        Object value;

        long changedInRound;
        long checkedInRound;

        /** Whether something that it depends on may have changed. */
        boolean suspect;

        /** The last run in which the translation itself asked for it, and as which of its reads. */
        long rootInRun;

        int position;

        Result(Query<?> query) {
            this.query = query;
        }
    }

    private final ObjectStore store;
    private Config file;
    private long fileRevision;
    private KubernetesConfig settings;
    private final Map<Query<?>, Result> results = new HashMap<>();
    private final ObjectStore.Cursor changes;

    /** What the translation itself has read in this round, and in the last one. */
    private List<Result> roots = List.of();

    private List<Result> lastRoots = List.of();
    private int expected;

    /** Results that have lost a reader in this round. */
    private final Deque<Result> unread = new ArrayDeque<>();

    private Machine machine = new Machine(Set.of(), Map.of(), Map.of());

    /** What the running query has read; null outside a query. */
    private @Nullable List<Result> reads;

    private long round;

    /** How many rounds have run the whole translation. */
    private long runs;

    /** The roots that have become suspect since the last round. */
    private final List<Result> suspectRoots = new ArrayList<>();

    /** The kinds of the objects that have changed since the last round; null if anything else has. */
    private @Nullable Set<ObjectKind> changedKinds;

    private List<HostClaim.Use> gatewayClaims = List.of();

    public Inputs(ObjectStore store, Config file) {
        this.store = store;
        this.changes = store.newCursor();
        this.file = file;
        this.settings = file.find(KubernetesConfig.class);
    }

    /** The inputs for a reloaded file: these, with their results, unless the section {@code kubernetes} has changed. */
    @SuppressWarnings("ReferenceEquality") // Each reading of the file is a revision.
    public Inputs withFile(Config next) {
        if (next != file) {
            KubernetesConfig nextSettings = next.find(KubernetesConfig.class);
            if (!settings.equals(nextSettings)) {
                return withOnlyMemories(next);
            }
            file = next;
            settings = nextSettings;
            fileRevision++;
            changedKinds = null;
            suspect(results.get(new FileRevision()));
        }
        return this;
    }

    private Inputs withOnlyMemories(Config next) {
        Inputs fresh = new Inputs(store, next);
        for (Result old : results.values()) {
            if (old.query instanceof Memory<?>) {
                Result kept = fresh.results.computeIfAbsent(old.query, Result::new);
                kept.value = old.value;
                fresh.unread.add(kept);
            }
        }
        return fresh;
    }

    /** Runs a translation on one consistent view of the store. */
    public <V> V run(Machine current, Function<Inputs, V> translation) {
        synchronized (store) {
            round++;
            runs++;
            findChanges(current);
            changedKinds = null;
            lastRoots = roots;
            roots = new ArrayList<>(lastRoots.size() + 16);
            expected = 0;
            try {
                V translated = translation.apply(this);
                changedKinds = EnumSet.noneOf(ObjectKind.class);
                return translated;
            } finally {
                suspectRoots.clear();
                dropUnused();
            }
        }
    }

    /**
     * Brings the results that the last translation has read up to date without running it, and returns those that differ.
     * It is null, and the translation must run, if anything but objects of one kind has changed.
     */
    public @Nullable List<Revised> revise(ObjectKind kind, Machine current) {
        synchronized (store) {
            findChanges(current);
            if (changedKinds == null || !Set.of(kind).containsAll(changedKinds)) {
                return null;
            }
            round++;
            List<Revised> revised = new ArrayList<>();
            try {
                // One root may read another, so all old values are taken first.
                List<Object> before = suspectRoots.stream()
                        .map(root -> Objects.requireNonNull(root.value))
                        .toList();
                for (int index = 0; index < before.size(); index++) {
                    Result root = suspectRoots.get(index);
                    update(root);
                    if (root.changedInRound == round) {
                        revised.add(new Revised(before.get(index), Objects.requireNonNull(root.value)));
                    }
                }
            } catch (RuntimeException bug) {
                // The translation meets it again, and may handle it.
                changedKinds = null;
                return null;
            }
            suspectRoots.clear();
            dropUnused();
            return revised;
        }
    }

    private void findChanges(Machine current) {
        if (!machine.equals(current)) {
            machine = current;
            changedKinds = null;
            suspect(results.get(new ThisMachine()));
        }
        Result shortage = results.get(new StoreShortage());
        if (shortage != null && !store.shortage().equals(shortage.value)) {
            suspect(shortage);
            changedKinds = null;
        }
        store.readBy(object -> results.containsKey(new One(object.key()))
                || results.containsKey(new Many(object.key().kind(), object.group())));
        suspectChanged();
    }

    private void suspectChanged() {
        List<ObjectStore.Change> changed = changes.poll();
        if (changed == null) {
            results.values().forEach(result -> result.suspect = true);
            changedKinds = null;
            return;
        }
        for (ObjectStore.Change change : changed) {
            if (change.relevant()) {
                if (changedKinds != null) {
                    changedKinds.add(change.key().kind());
                }
                suspect(results.get(new One(change.key())));
                suspect(results.get(new Many(change.key().kind(), null)));
                suspect(results.get(new Many(change.key().kind(), change.group())));
            }
        }
    }

    private void suspect(@Nullable Result result) {
        if (result != null && !result.suspect) {
            result.suspect = true;
            if (result.rootInRun == runs) {
                suspectRoots.add(result);
            }
            result.readers.forEach(this::suspect);
        }
    }

    private void dropUnused() {
        for (Result result : lastRoots) {
            if (result.rootInRun != runs) {
                unread.add(result);
            }
        }
        lastRoots = List.of();
        while (!unread.isEmpty()) {
            Result result = unread.remove();
            if (result.readers.isEmpty() && result.rootInRun != runs) {
                results.remove(result.query);
                link(result, List.of());
            }
        }
    }

    private void link(Result result, List<Result> next) {
        if (!next.equals(result.reads)) {
            result.reads.forEach(read -> read.readers.remove(result));
            unread.addAll(result.reads);
            next.forEach(read -> read.readers.add(result));
            result.reads = next;
        }
    }

    public ObjectStore.Shortage shortage() {
        return get(new StoreShortage());
    }

    /**
     * Sets the Gateway API's claims that overlap an Ingress, before any query of this round reads them. As a query's result, they
     * would have every Ingress checked again after each change of any route.
     */
    public void setGatewayClaims(List<HostClaim.Use> claims) {
        if (!claims.equals(gatewayClaims)) {
            gatewayClaims = claims;
            suspect(results.get(new GatewayClaims()));
        }
    }

    public List<HostClaim.Use> gatewayClaims() {
        return get(new GatewayClaims());
    }

    /** A query that calls this runs again after each reload. */
    public Config file() {
        if (reads != null) {
            var unused = get(new FileRevision());
        }
        return file;
    }

    public KubernetesConfig settings() {
        return settings;
    }

    public Machine machine() {
        return get(new ThisMachine());
    }

    /** The file's listeners that serve Ingresses. */
    public List<ListenerConfig> ingressListeners() {
        return get(new IngressListeners());
    }

    public @Nullable ApiObject object(ObjectKey key) {
        return get(new One(key)).orElse(null);
    }

    /** Oldest first. */
    public List<ApiObject> all(ObjectKind kind) {
        return get(new Many(kind, null));
    }

    /** Oldest first. The group is a namespace, or for EndpointSlices {@code NAMESPACE/SERVICE}. */
    public List<ApiObject> in(ObjectKind kind, String group) {
        return get(new Many(kind, group));
    }

    @SuppressWarnings("unchecked") // An equal query has computed the value.
    public <V> V get(Query<V> query) {
        Result result = reads == null ? root(query) : results.computeIfAbsent(query, Result::new);
        if (reads != null) {
            reads.add(result);
        }
        update(result);
        return (V) Objects.requireNonNull(result.value);
    }

    /** Frees a result that the translation has just read, and that no query reads. */
    void forget(Query<?> query) {
        Objects.requireNonNull(results.get(query)).value = null;
    }

    /** A translation asks nearly the same in the same order each time, which saves thousands of lookups. */
    private Result root(Query<?> query) {
        Result result = expected < lastRoots.size() && query.equals(lastRoots.get(expected).query)
                ? lastRoots.get(expected)
                : results.computeIfAbsent(query, Result::new);
        if (result.rootInRun != runs) {
            expected = result.rootInRun == runs - 1 ? result.position + 1 : expected;
            result.rootInRun = runs;
            result.position = roots.size();
            roots.add(result);
        }
        return result;
    }

    private void update(Result result) {
        boolean suspect = result.suspect;
        result.suspect = false;
        if (result.value == null || (suspect && isOutdated(result))) {
            compute(result);
        }
        result.checkedInRound = round;
    }

    private boolean isOutdated(Result result) {
        if (result.query instanceof Lookup<?>) {
            return true;
        }
        for (Result read : result.reads) {
            try {
                update(read);
            } catch (RuntimeException bug) {
                // The query meets it again, and may handle it.
                return true;
            }
            if (read.changedInRound > result.checkedInRound) {
                return true;
            }
        }
        return false;
    }

    private void compute(Result result) {
        List<Result> outer = reads;
        List<Result> own = new ArrayList<>();
        Object before = result.value;
        if (before == null && result.query instanceof Lookup<?> lookup) {
            lookup.announce(store);
        }
        reads = own;
        result.value = null;
        result.checkedInRound = round;
        try {
            Object value = result.query.compute(this);
            boolean same = value.equals(before);
            result.value = same ? before : value;
            result.changedInRound = same ? result.changedInRound : round;
        } finally {
            link(result, List.copyOf(new LinkedHashSet<>(own)));
            reads = outer;
        }
    }
}
