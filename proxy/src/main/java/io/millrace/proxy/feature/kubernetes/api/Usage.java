package io.millrace.proxy.feature.kubernetes.api;

import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which objects are in use, and which kinds must be listed again because an object that was left out is needed now.
 *
 * <p>Threading: under the store's lock.
 */
@NullMarked
final class Usage {
    private static final int HASHES = 1 << 20;

    private final String className;
    private final Function<ObjectKey, ObjectStore.@Nullable Stored> stored;

    /** The hashes of what would bring back an object that was left out. A collision only costs a list. */
    private final BitSet leftOut = new BitSet();

    private final Set<ObjectKind> wanted = EnumSet.noneOf(ObjectKind.class);
    private final Set<ObjectKind> listing = EnumSet.noneOf(ObjectKind.class);

    /** The namespaces in which an Ingress without a class was left out: since the last list began, and before it. */
    private final Set<String> classless = new HashSet<>();

    private final Set<String> classlessBeforeList = new HashSet<>();
    private Predicate<ApiObject> isRead = object -> false;
    private boolean needsCaConfigMaps;

    Usage(String className, Function<ObjectKey, ObjectStore.@Nullable Stored> stored) {
        this.className = className;
        this.stored = stored;
    }

    void readBy(Predicate<ApiObject> reader) {
        isRead = reader;
    }

    boolean isUsed(ApiObject object) {
        return switch (object.key().kind()) {
            // A route that comes before the next list would not see a policy that was left out.
            case CONFIG_MAP, BACKEND_TLS_POLICY -> true;
            case INGRESS_CLASS, GATEWAY_CLASS -> object.key().name().equals(className);
            case INGRESS, GATEWAY ->
                object.className().isEmpty()
                        ? isDefaultClass()
                        : object.className().equals(className);
            case HTTP_ROUTE, GRPC_ROUTE, TLS_ROUTE, TCP_ROUTE, UDP_ROUTE ->
                object.parents().map(stored).anyMatch(parent -> parent != null && isUsed(parent.object()));
            case NAMESPACE, SERVICE, SECRET, CA_CONFIG_MAP, ENDPOINT_SLICE, REFERENCE_GRANT -> isRead.test(object);
        };
    }

    private boolean isDefaultClass() {
        ObjectStore.Stored ours = stored.apply(new ObjectKey(ObjectKind.INGRESS_CLASS, "", className));
        return ours != null && ours.object().isDefaultClass();
    }

    /** The namespaces that lack Ingresses, and so perhaps guards, because our class has only now become the default. */
    Set<String> awaitingIngresses() {
        Set<String> namespaces = new HashSet<>();
        if (isDefaultClass()) {
            namespaces.addAll(classless);
            namespaces.addAll(classlessBeforeList);
        }
        return namespaces;
    }

    void onIngressClass() {
        if (!awaitingIngresses().isEmpty()) {
            wanted.add(ObjectKind.INGRESS);
        }
    }

    void leaveOut(ApiObject object) {
        if (object.key().kind() == ObjectKind.INGRESS && object.className().isEmpty()) {
            classless.add(object.key().namespace());
        }
        Stream.concat(Stream.of(object.key(), object.group()), object.parents())
                .forEach(each -> leftOut.set(hash(object.key().kind(), each)));
    }

    /** Asks for a list if an object of the kind with this key, group or Gateway was left out, or the kind is not watched yet. */
    void need(ObjectKind kind, Object selector) {
        if (kind == ObjectKind.CA_CONFIG_MAP && !needsCaConfigMaps) {
            needsCaConfigMaps = true;
            wanted.add(kind);
        } else if (!leftOut.isEmpty() && leftOut.get(hash(kind, selector))) {
            wanted.add(kind);
        }
    }

    private static int hash(ObjectKind kind, Object selector) {
        return Math.floorMod((kind + " " + selector).hashCode(), HASHES);
    }

    boolean wantsList(ObjectKind kind) {
        return wanted.contains(kind);
    }

    void beginList(ObjectKind kind) {
        if (kind == ObjectKind.INGRESS) {
            classlessBeforeList.addAll(classless);
            classless.clear();
        }
        if (wanted.remove(kind)) {
            listing.add(kind);
        }
    }

    /** Returns whether the list was asked for. */
    boolean endList(ObjectKind kind) {
        if (kind == ObjectKind.INGRESS) {
            classlessBeforeList.clear();
        }
        return listing.remove(kind);
    }

    boolean isComplete() {
        return wanted.isEmpty() && listing.isEmpty();
    }
}
