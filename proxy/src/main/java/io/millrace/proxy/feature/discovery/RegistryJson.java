package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.jspecify.annotations.NullMarked;

/** Reads all JSON that an API server accepts from its users, because one refused object would fail its whole list. */
@NullMarked
public final class RegistryJson {

    /** Twice the limit of Kubernetes. Only {@code managedFields} can be so deep, so never walk a whole object. */
    private static final int MAX_DEPTH = 20_000;

    /** It has no table of names, which users could fill with long or colliding ones. */
    public static final ObjectMapper MAPPER = new ObjectMapper(JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxNameLength(RegistryClients.MAX_KUBERNETES_BYTES)
                    .build())
            .build());

    private RegistryJson() {}
}
