package io.millrace.proxy.feature.kubernetes.api;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.NullMarked;

/** The identity of an object. The namespace is empty for a kind that has none. */
@NullMarked
public record ObjectKey(ObjectKind kind, String namespace, String name) {

    public static ObjectKey of(ObjectKind kind, JsonNode object) {
        JsonNode metadata = object.path("metadata");
        return new ObjectKey(
                kind, metadata.path("namespace").asText(), metadata.path("name").asText());
    }

    /** The object that a reference in this object names; by default in the same namespace. */
    public ObjectKey resolve(ObjectKind target, JsonNode reference) {
        return new ObjectKey(
                target,
                reference.path("namespace").asText(namespace),
                reference.path("name").asText());
    }

    @Override
    public String toString() {
        return kind.title() + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
    }
}
