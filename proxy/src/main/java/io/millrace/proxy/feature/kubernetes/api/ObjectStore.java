package io.millrace.proxy.feature.kubernetes.api;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The watched objects, within a limit on their size. Threading: any thread; holding its lock gives one consistent view. */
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

    /** Namespaces that have lost an Ingress whose key did not fit into {@link #ignored}. */
    private final Set<String> untracked = new HashSet<>();

    private final Change[] recent = new Change[1024];
    private long changeCount;

    public ObjectStore(long maxBytes) {
        quota = new Allowance(maxBytes - maxBytes / 8);
        outlineQuota = new Allowance(maxBytes / 8);
    }

    /**
     * Adds or replaces an object. One that does not fit counts as deleted, because its old version may allow too much. An
     * Ingress leaves its outline, because other Ingresses would get its requests without its guards.
     */
    public synchronized void put(ObjectKind kind, JsonNode whole) {
        ObjectKey key = ObjectKey.of(kind, whole);
        if (outlines.contains(key)) {
            remove(key);
        }
        if (put(key, whole, quota)) {
            ignored.remove(key);
            return;
        }
        remove(key);
        if (ignored.size() < MAX_IGNORED) {
            ignored.add(key);
        }
        if (kind == ObjectKind.INGRESS) {
            if (put(key, RelevantFields.outline(whole), outlineQuota)) {
                outlines.add(key);
            } else if (!ignored.contains(key)) {
                untracked.add(key.namespace());
            }
            revisions.merge(kind, 1L, Long::sum);
        }
    }

    private boolean put(ObjectKey key, JsonNode whole, Allowance limit) {
        ObjectKind kind = key.kind();
        Stored before = byKey.get(key);
        ApiObject object = new ApiObject(key, whole, before == null ? null : before.object());
        boolean same = before != null && before.object().isSameAs(object);
        String status = kind.isOptional() || kind == ObjectKind.INGRESS
                ? whole.path("status").toString()
                : "";
        Stored next = new Stored(
                before != null && same ? before.object() : object,
                whole.at("/metadata/resourceVersion").asText(),
                status);
        boolean isGrowth = kind == ObjectKind.ENDPOINT_SLICE && groups.containsKey(new Group(kind, object.group()));
        // The only ConfigMap is the controller's own, which no tenant may crowd out.
        if (kind != ObjectKind.CONFIG_MAP && !limit.resize(key, key.namespace(), next.bytes(), isGrowth)) {
            return false;
        }
        byKey.put(key, next);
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
        if (ignored.remove(key) && key.kind() == ObjectKind.INGRESS) {
            revisions.merge(key.kind(), 1L, Long::sum);
        }
        Stored before = byKey.remove(key);
        if (before != null) {
            (outlines.remove(key) ? outlineQuota : quota).release(key);
            unlist(before.object());
            revisions.merge(key.kind(), 1L, Long::sum);
        }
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

    /** The first of the objects that did not fit. */
    public synchronized List<ObjectKey> ignored() {
        return List.copyOf(ignored);
    }

    /** Those with an Ingress of which not even the outline did fit. */
    public synchronized Set<String> incompleteNamespaces() {
        Set<String> namespaces = new HashSet<>(untracked);
        ignored.stream()
                .filter(key -> key.kind() == ObjectKind.INGRESS && !outlines.contains(key))
                .forEach(key -> namespaces.add(key.namespace()));
        return namespaces;
    }
}
