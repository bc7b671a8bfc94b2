package io.millrace.proxy.feature.kubernetes.api;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The watched objects, within a limit on their size. Unused ones get only the room that used ones leave.
 *
 * <p>Threading: any thread; holding its lock gives one consistent view.
 */
@NullMarked
public final class ObjectStore {

    /**
     * An object as the API server last sent it.
     *
     * @param status as JSON; empty unless this controller may write it
     */
    public record Stored(ApiObject object, String resourceVersion, String status) {
        private long bytes() {
            return OVERHEAD_BYTES + object.size() + status.length();
        }
    }

    /** A change of one object. It is not relevant if it cannot affect traffic, as that of a status cannot. */
    public record Change(ObjectKey key, String group, boolean relevant) {}

    /**
     * The used objects that did not fit.
     *
     * @param ignored the first of them
     * @param lost by kind, the namespaces with an object in use of which not even the outline is stored
     * @param policiesUnknown whether there may be BackendTLSPolicies that the API server has not sent
     */
    public record Shortage(Set<ObjectKey> ignored, Map<ObjectKind, Set<String>> lost, boolean policiesUnknown) {
        public Set<String> incompleteNamespaces() {
            return lost.getOrDefault(ObjectKind.INGRESS, Set.of());
        }

        public boolean lacks(ObjectKind kind, String namespace) {
            return lost.getOrDefault(kind, Set.of()).contains(namespace);
        }
    }

    /** One reader's position in the recent changes. */
    public final class Cursor {
        private long position = changeCount;

        /** The changes since the last call; null if there were too many to remember. */
        public @Nullable List<Change> poll() {
            synchronized (ObjectStore.this) {
                long from = position;
                position = changeCount;
                return position - from > recent.length
                        ? null
                        : LongStream.range(from, position)
                                .mapToObj(each -> recent[(int) (each % recent.length)])
                                .toList();
            }
        }
    }

    /** Without a name, all objects of the kind. */
    private record Group(ObjectKind kind, @Nullable String name) {}

    private static final long OVERHEAD_BYTES = 700;
    private static final int MAX_IGNORED = 1000;

    private final Map<ObjectKey, Stored> byKey = new HashMap<>();
    private final Map<Group, List<ApiObject>> groups = new HashMap<>();
    private final Set<ObjectKey> ignored = new LinkedHashSet<>();
    private final Set<ObjectKey> outlines = new HashSet<>();
    private final Map<ObjectKind, Long> revisions = new EnumMap<>(ObjectKind.class);
    private final Allowance quota;
    private final Allowance outlineQuota;

    /** Namespaces that have lost an object whose key did not fit into {@link #ignored}. */
    private final Set<Group> untracked = new HashSet<>();

    private final Map<ObjectKind, String> apiVersions = new EnumMap<>(ObjectKind.class);
    private boolean policiesUnknown;

    private final Change[] recent = new Change[1024];
    private long changeCount;

    private final Usage usage;

    /** The objects that may be unused; null until room is needed. It spares a search for each object of a list. */
    private @Nullable Set<ObjectKey> candidates;

    public ObjectStore(long maxBytes, String className) {
        usage = new Usage(className, byKey::get);
        quota = new Allowance(maxBytes - maxBytes / 8);
        outlineQuota = new Allowance(maxBytes / 8);
    }

    /**
     * Adds or replaces an object. One that does not fit counts as deleted, because its old version may allow too much. An
     * Ingress, route or policy in use leaves its outline, because its requests would otherwise lose its guards.
     */
    public synchronized void put(ObjectKind kind, JsonNode whole) {
        ObjectKey key = ObjectKey.of(kind, whole);
        if (kind == ObjectKind.CA_CONFIG_MAP && !whole.path("data").has("ca.crt")) {
            remove(key);
            return;
        }
        if (outlines.contains(key)) {
            remove(key);
        }
        Stored before = byKey.get(key);
        ApiObject object = new ApiObject(key, whole, before == null ? null : before.object());
        boolean fits = put(object, whole, quota);
        if (!fits && !usage.isUsed(object)) {
            leaveOut(object);
            return;
        }
        while (!fits && evictOne(key)) {
            fits = put(object, whole, quota);
        }
        if (!fits) {
            ignore(key, whole);
            return;
        }
        ignored.remove(key);
        if (kind == ObjectKind.INGRESS_CLASS) {
            usage.onIngressClass();
        }
        if (kind == ObjectKind.GATEWAY && usage.isUsed(object) && (before == null || !usage.isUsed(before.object()))) {
            Stream.of(ObjectKind.values()).filter(ObjectKind::isRoute).forEach(routes -> usage.need(routes, key));
        }
    }

    private void ignore(ObjectKey key, JsonNode whole) {
        remove(key);
        if (ignored.size() < MAX_IGNORED) {
            ignored.add(key);
        }
        if (key.kind() == ObjectKind.INGRESS
                || key.kind() == ObjectKind.BACKEND_TLS_POLICY
                || key.kind().isRoute()) {
            JsonNode outline = RelevantFields.outline(whole);
            if (put(new ApiObject(key, outline, null), outline, outlineQuota)) {
                outlines.add(key);
            }
        }
        if (!outlines.contains(key) && !ignored.contains(key)) {
            untracked.add(new Group(key.kind(), key.namespace()));
        }
        revisions.merge(key.kind(), 1L, Long::sum);
    }

    /** Returns false if all other objects are in use. */
    private boolean evictOne(ObjectKey except) {
        Set<ObjectKey> left = candidates == null ? new LinkedHashSet<>(byKey.keySet()) : candidates;
        candidates = left;
        while (!left.isEmpty()) {
            ObjectKey key = left.iterator().next();
            left.remove(key);
            ApiObject object = Objects.requireNonNull(byKey.get(key)).object();
            if (!key.equals(except) && !usage.isUsed(object)) {
                leaveOut(object);
                return true;
            }
        }
        return false;
    }

    private void leaveOut(ApiObject object) {
        remove(object.key());
        usage.leaveOut(object);
    }

    private boolean put(ApiObject object, JsonNode whole, Allowance limit) {
        ObjectKey key = object.key();
        ObjectKind kind = key.kind();
        Stored before = byKey.get(key);
        boolean same = before != null && before.object().isSameAs(object);
        String status = kind.isOptional() || kind == ObjectKind.INGRESS
                ? whole.path("status").toString()
                : "";
        Stored next = new Stored(
                before != null && same ? before.object() : object,
                whole.at("/metadata/resourceVersion").asString(""),
                status);
        boolean isGrowth = kind == ObjectKind.ENDPOINT_SLICE && groups.containsKey(new Group(kind, object.group()));
        // The only ConfigMap is the controller's own, which no tenant may crowd out.
        if (kind != ObjectKind.CONFIG_MAP && !limit.resize(key, key.namespace(), next.bytes(), isGrowth)) {
            return false;
        }
        byKey.put(key, next);
        if (candidates != null) {
            candidates.add(key);
        }
        log(object, !same);
        if (!same) {
            if (before != null) {
                unlist(before.object());
            }
            for (Group group : groupsOf(object)) {
                List<ApiObject> members = groups.computeIfAbsent(group, unused -> new ArrayList<>(1));
                members.add(-1 - Collections.binarySearch(members, object, ApiObject.OLDEST_FIRST), object);
            }
            revisions.merge(kind, 1L, Long::sum);
        }
        return true;
    }

    public synchronized void remove(ObjectKey key) {
        if (ignored.remove(key)) {
            revisions.merge(key.kind(), 1L, Long::sum);
        }
        if (candidates != null) {
            candidates.remove(key);
        }
        Stored before = byKey.remove(key);
        if (before != null) {
            (outlines.remove(key) ? outlineQuota : quota).release(key);
            unlist(before.object());
            revisions.merge(key.kind(), 1L, Long::sum);
        }
    }

    /** Sets which objects the latest translation has asked for, by key or by group. It is called under this store's lock. */
    public synchronized void readBy(Predicate<ApiObject> isRead) {
        usage.readBy(isRead);
        candidates = null;
    }

    /** Reports a new use of an object. If it was left out, the store is incomplete until its kind is listed again. */
    public synchronized void need(ObjectKey key) {
        if (!byKey.containsKey(key)) {
            usage.need(key.kind(), key);
        }
    }

    /** The same for a group. */
    public synchronized void need(ObjectKind kind, String group) {
        usage.need(kind, group);
    }

    public synchronized boolean wantsList(ObjectKind kind) {
        return usage.wantsList(kind);
    }

    public synchronized void beginList(ObjectKind kind) {
        usage.beginList(kind);
    }

    public synchronized void endList(ObjectKind kind) {
        if (usage.endList(kind)) {
            revisions.merge(kind, 1L, Long::sum);
            notifyAll();
        }
    }

    public synchronized boolean isComplete() {
        return usage.isComplete();
    }

    /** Sets whether the server may have objects of a kind that it has not sent. Only missing policies would open anything. */
    public synchronized void setUnknown(ObjectKind kind, boolean isUnknown) {
        if (kind == ObjectKind.BACKEND_TLS_POLICY && policiesUnknown != isUnknown) {
            policiesUnknown = isUnknown;
            revisions.merge(kind, 1L, Long::sum);
        }
    }

    synchronized void setApiVersion(ObjectKind kind, String apiVersion) {
        apiVersions.put(kind, apiVersion);
    }

    /** The one in which the server sends the kind. */
    public synchronized String apiVersion(ObjectKind kind) {
        return apiVersions.getOrDefault(kind, kind.apiVersion());
    }

    public synchronized Cursor newCursor() {
        return new Cursor();
    }

    private void log(ApiObject object, boolean relevant) {
        recent[(int) (changeCount++ % recent.length)] = new Change(object.key(), object.group(), relevant);
    }

    private void unlist(ApiObject object) {
        log(object, true);
        for (Group group : groupsOf(object)) {
            groups.computeIfPresent(
                    group, (unused, members) -> members.remove(object) && members.isEmpty() ? null : members);
        }
    }

    private static List<Group> groupsOf(ApiObject object) {
        return List.of(
                new Group(object.key().kind(), null), new Group(object.key().kind(), object.group()));
    }

    public synchronized @Nullable Stored get(ObjectKey key) {
        return byKey.get(key);
    }

    /**
     * Returns objects, oldest first.
     *
     * @param group a namespace, or for EndpointSlices {@code NAMESPACE/SERVICE}; null for all
     */
    public synchronized List<ApiObject> list(ObjectKind kind, @Nullable String group) {
        return List.copyOf(groups.getOrDefault(new Group(kind, group), List.of()));
    }

    public synchronized int count(ObjectKind kind) {
        return groups.getOrDefault(new Group(kind, null), List.of()).size();
    }

    /** Rises with each change of such an object that can affect traffic. */
    public synchronized long revision(ObjectKind kind) {
        return revisions.getOrDefault(kind, 0L);
    }

    /** The first of the used objects that did not fit. */
    public synchronized List<ObjectKey> ignored() {
        return List.copyOf(ignored);
    }

    public synchronized Shortage shortage() {
        Set<Group> lost = new HashSet<>(untracked);
        usage.awaitingIngresses().forEach(namespace -> lost.add(new Group(ObjectKind.INGRESS, namespace)));
        ignored.stream()
                .filter(key -> !outlines.contains(key))
                .forEach(key -> lost.add(new Group(key.kind(), key.namespace())));
        return new Shortage(
                Set.copyOf(ignored),
                lost.stream()
                        .collect(Collectors.groupingBy(
                                Group::kind, Collectors.mapping(Group::name, Collectors.toSet()))),
                policiesUnknown);
    }
}
