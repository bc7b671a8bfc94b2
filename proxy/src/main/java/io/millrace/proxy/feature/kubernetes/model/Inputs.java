package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import java.util.ArrayList;
import java.util.EnumMap;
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

    /** A read of the store. */
    private interface Lookup<V> extends Query<V> {
        ObjectKind kind();
    }

    private record One(ObjectKey key) implements Lookup<Optional<ApiObject>> {
        @Override
        public ObjectKind kind() {
            return key.kind();
        }

        @Override
        public Optional<ApiObject> compute(Inputs inputs) {
            return Optional.ofNullable(inputs.store.get(key)).map(ObjectStore.Stored::object);
        }
    }

    private record Many(ObjectKind kind, @Nullable String group) implements Lookup<List<ApiObject>> {
        @Override
        public List<ApiObject> compute(Inputs inputs) {
            return inputs.store.list(kind, group);
        }
    }

    private record ThisMachine() implements Query<Machine> {
        @Override
        public Machine compute(Inputs inputs) {
            return inputs.machine;
        }
    }

    private static final class Result {
        final Query<?> query;
        List<Result> reads = List.of();

        /** Null if the query has not run, or has thrown. */
        @Nullable
        Object value;

        long changedInRound;
        long checkedInRound;

        Result(Query<?> query) {
            this.query = query;
        }
    }

    private final ObjectStore store;
    private final Config file;
    private final KubernetesConfig settings;
    private final Map<Query<?>, Result> results = new HashMap<>();
    private final Map<ObjectKind, Long> revisions = new EnumMap<>(ObjectKind.class);
    private final Set<ObjectKind> changedKinds = EnumSet.noneOf(ObjectKind.class);
    private Machine machine = new Machine(Set.of(), Map.of());

    /** What the running query has read; null outside a query. */
    private @Nullable List<Result> reads;

    private long round;

    public Inputs(ObjectStore store, Config file) {
        this.store = store;
        this.file = file;
        this.settings = file.find(KubernetesConfig.class);
    }

    /** Runs a translation on one consistent view of the store. */
    public <V> V run(Machine current, Function<Inputs, V> translation) {
        synchronized (store) {
            round++;
            machine = current;
            changedKinds.clear();
            for (ObjectKind kind : ObjectKind.values()) {
                Long revision = store.revision(kind);
                if (!revision.equals(revisions.put(kind, revision))) {
                    changedKinds.add(kind);
                }
            }
            try {
                return translation.apply(this);
            } finally {
                results.values().removeIf(result -> result.checkedInRound != round);
            }
        }
    }

    public Config file() {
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
        return file.listeners().stream()
                .filter(each -> settings.ingress().listeners().containsKey(each.name()))
                .toList();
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
        Result result = results.computeIfAbsent(query, Result::new);
        if (reads != null) {
            reads.add(result);
        }
        update(result);
        return (V) Objects.requireNonNull(result.value);
    }

    private void update(Result result) {
        if (result.value == null || (result.checkedInRound != round && isOutdated(result))) {
            compute(result);
        }
        result.checkedInRound = round;
    }

    private boolean isOutdated(Result result) {
        if (result.query instanceof Lookup<?> lookup) {
            return changedKinds.contains(lookup.kind());
        }
        for (Result read : result.reads) {
            try {
                update(read);
            } catch (RuntimeException bug) {
                // The query meets it again, and may handle it.
                return true;
            }
            if (read.changedInRound == round) {
                return true;
            }
        }
        return result.query instanceof ThisMachine;
    }

    private void compute(Result result) {
        List<Result> outer = reads;
        List<Result> own = new ArrayList<>();
        Object before = result.value;
        reads = own;
        result.value = null;
        result.checkedInRound = round;
        try {
            Object value = result.query.compute(this);
            boolean same = value.equals(before);
            result.value = same ? before : value;
            result.changedInRound = same ? result.changedInRound : round;
            result.reads = own.isEmpty() ? List.of() : List.copyOf(new LinkedHashSet<>(own));
        } finally {
            reads = outer;
        }
    }
}
