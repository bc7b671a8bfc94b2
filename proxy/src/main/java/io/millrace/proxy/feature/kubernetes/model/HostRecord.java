package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The text of the ConfigMap that records in which order namespaces came to hosts, with a line {@code NAMESPACE/HOST} for
 * each. An Ingress cannot show that: an edit keeps its creation time, and its author can set its other times.
 *
 * @param stored what the translation has read
 * @param isFull whether some lines are missing from {@code wanted}
 */
@NullMarked
public record HostRecord(String stored, String wanted, boolean isFull) {

    public static final HostRecord UNCHANGED = new HostRecord("", "", false);
    public static final String DATA_KEY = "hosts.v1";

    public static ObjectKey key(KubernetesConfig settings) {
        return new ObjectKey(
                ObjectKind.CONFIG_MAP, settings.namespace(), "millrace-" + settings.className() + "-hosts");
    }

    public static String text(@Nullable ApiObject configMap) {
        return configMap == null
                ? ""
                : configMap.json().path("data").path(DATA_KEY).asText();
    }
}
