package io.millrace.proxy.feature.kubernetes.api;

import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** The identity of an object. The namespace is empty for a kind that has none. */
@NullMarked
public record ObjectKey(ObjectKind kind, String namespace, String name) {

    public static ObjectKey of(ObjectKind kind, JsonNode object) {
        JsonNode metadata = object.path("metadata");
        return new ObjectKey(
                kind,
                metadata.path("namespace").asString(""),
                metadata.path("name").asString(""));
    }

    /** The object that a reference in this object names; by default in the same namespace. */
    public ObjectKey resolve(ObjectKind target, JsonNode reference) {
        return new ObjectKey(
                target,
                reference.path("namespace").asString(namespace),
                reference.path("name").asString(""));
    }

    @Override
    public String toString() {
        return kind.title() + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
    }
}
