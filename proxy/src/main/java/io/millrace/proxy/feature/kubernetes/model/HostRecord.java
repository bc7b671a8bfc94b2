package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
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

    /** A ConfigMap holds 1 MiB. */
    private static final int MAX_CHARACTERS = 1_000_000;

    /** Distinguishes a record without hosts from one that is missing or overwritten. */
    private static final String HEADER_1 = "# Namespaces and their hosts, earliest first\n";

    /** Version 2 adds lines for the Gateway API. A reader of version 1 skips them, and drops them when it writes. */
    private static final String HEADER_2 = HEADER_1 + "# Version 2\n";

    static HostRecord of(String stored, Collection<HostClaim> claims) {
        NamespaceQuota room = new NamespaceQuota(MAX_CHARACTERS);
        List<String> lines = new ArrayList<>();
        for (HostClaim claim : claims) {
            String line = claim.line();
            if (room.take(claim.namespace(), line.length())) {
                lines.add(line);
            }
        }
        return new HostRecord(stored, HEADER_2 + String.join("", lines), lines.size() < claims.size());
    }

    /** 0 if the text is not a record. */
    static int version(String text) {
        return text.startsWith(HEADER_2) ? 2 : text.startsWith(HEADER_1) ? 1 : 0;
    }

    public static List<HostClaim> claims(String text) {
        return text.lines()
                .filter(line -> line.contains("/"))
                .map(HostClaim::parse)
                .toList();
    }

    public static ObjectKey key(KubernetesConfig settings) {
        return new ObjectKey(
                ObjectKind.CONFIG_MAP, settings.namespace(), "millrace-" + settings.className() + "-hosts");
    }

    public static String text(@Nullable ApiObject configMap) {
        return configMap == null
                ? ""
                : configMap.json().path("data").path(DATA_KEY).asString("");
    }
}
