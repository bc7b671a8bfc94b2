package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Stores a {@link HostRecord}, unless the ConfigMap has changed since it was read. The next translation then has another. */
@NullMarked
record HostRecordWriter(ApiCalls api, ObjectStore store, ObjectKey key) {

    /** Returns why it cannot be written; null if nothing is wrong. */
    @Nullable
    String write(HostRecord record) {
        if (record.wanted().equals(record.stored())) {
            return null;
        }
        ObjectStore.Stored current = store.get(key);
        if (!HostRecord.text(current == null ? null : current.object()).equals(record.stored())) {
            return null;
        }
        JsonNode body = ApiCalls.json(Map.of(
                "apiVersion",
                key.kind().apiVersion(),
                "kind",
                key.kind().title(),
                "metadata",
                Map.of(
                        "name",
                        key.name(),
                        "namespace",
                        key.namespace(),
                        "resourceVersion",
                        current == null ? "" : current.resourceVersion()),
                "data",
                Map.of(HostRecord.DATA_KEY, record.wanted())));
        String collection = key.kind().path(key.namespace());
        try {
            api.call(
                    current == null ? "POST" : "PUT",
                    current == null ? collection : collection + "/" + key.name(),
                    body);
        } catch (IOException | RuntimeException e) {
            boolean lostRace =
                    e instanceof RegistryClients.StatusException refused && refused.status() == ApiCalls.CONFLICT;
            return lostRace ? null : "cannot write " + key + ": " + e.getMessage();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        return null;
    }
}
