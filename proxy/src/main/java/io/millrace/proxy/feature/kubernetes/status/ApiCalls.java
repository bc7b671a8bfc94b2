package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Single requests to the API server. */
@NullMarked
public interface ApiCalls {

    int NOT_FOUND = 404;
    int CONFLICT = 409;

    /** Returns the object. Errors: {@link RegistryClients.StatusException} if the server refuses. */
    JsonNode call(String method, String path, @Nullable JsonNode body) throws IOException, InterruptedException;

    /** The tree of maps and lists, with numbers in the form that parsing gives them, so that it can be compared. */
    static JsonNode json(Object value) {
        return ApiObject.parse(JsonMappers.SHARED.valueToTree(value).toString());
    }
}
