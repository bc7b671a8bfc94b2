package io.millrace.proxy.feature.discovery;

import org.jspecify.annotations.NullMarked;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** Reads all JSON that an API server accepts from its users, because one refused object would fail its whole list. */
@NullMarked
public final class RegistryJson {

    /** Twice the limit of Kubernetes. Only {@code managedFields} can be so deep, so never walk a whole object. */
    private static final int MAX_DEPTH = 20_000;

    /** It has no table of names, which users could fill with long or colliding ones. */
    public static final ObjectMapper MAPPER = JsonMapper.builder(JsonFactory.builderWithJackson2Defaults()
                    .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .maxNameLength(RegistryClients.MAX_KUBERNETES_BYTES)
                            .build())
                    .build())
            .configureForJackson2()
            .build();

    private RegistryJson() {}
}
