package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderFamilies;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps tenants from testing request headers that their pods do not get. Routes are chosen before the listener's edits, so a match
 * would see the client's value, which could be secret or forged. An instance serves one translation.
 */
@NullMarked
public final class WithheldHeaders {
    private final Map<String, ListenerConfig> listeners = new HashMap<>();
    /** By listener and header. */
    private final Map<List<String>, Boolean> decided = new HashMap<>();

    public WithheldHeaders(List<ListenerConfig> all) {
        all.forEach(listener -> listeners.put(listener.name(), listener));
    }

    /** Whether the listener's settings may remove or replace the client's value. They also cover aliases, such as X_A for X-A. */
    public static boolean isWithheld(ListenerConfig listener, String header) {
        String canonical = header.replaceAll("[^A-Za-z0-9]", "-");
        FieldName kind = HeaderName.of(canonical).kind();
        boolean needsTrust = ForwardedPolicy.needsTrust(kind)
                || HeaderFamilies.isProxyReport(canonical.getBytes(StandardCharsets.US_ASCII), 0, header.length());
        return kind == FieldName.PROXY_AUTHORIZATION
                || header.equalsIgnoreCase(ForwardedPolicy.PROXY.toString())
                || (needsTrust && listener.forwarded().trustedProxies().isEmpty())
                || listener.policies().all().stream()
                        .anyMatch(policy -> policy.withholds(header) || policy.withholds(canonical));
    }

    /** Leaves out the routes that need such a header. Canaries and Gateway routes cannot match on a header's absence. */
    public Contribution hideFrom(Contribution contribution) {
        for (Contribution.RankedRoute route : contribution.routes()) {
            String header = neededBy(route);
            if (header != null) {
                return contribution
                        .withRoutes(contribution.routes().stream()
                                .filter(each -> neededBy(each) == null)
                                .toList())
                        .withWarnings(List.of("a rule on the header " + header + " never matches, because "
                                + why(Objects.requireNonNull(listeners.get(route.listener())))));
            }
        }
        return contribution;
    }

    private static String why(ListenerConfig listener) {
        return listener.policies().all().stream().anyMatch(PolicyConfig::mayEditAnyHeader)
                ? "a filter of the listener " + listener.name()
                        + " may remove any header; add edits-headers to each filter"
                : "the listener " + listener.name() + " removes or replaces that header";
    }

    private @Nullable String neededBy(Contribution.RankedRoute route) {
        for (ValueMatch header : route.route().match().headers()) {
            // The scheme is no secret, and a redirect to HTTPS may depend on it.
            if (!header.name().equalsIgnoreCase("X-Forwarded-Proto")
                    && decided.computeIfAbsent(
                            List.of(route.listener(), header.name()),
                            unused -> isWithheld(
                                    Objects.requireNonNull(listeners.get(route.listener())), header.name()))) {
                return header.name();
            }
        }
        return null;
    }
}
