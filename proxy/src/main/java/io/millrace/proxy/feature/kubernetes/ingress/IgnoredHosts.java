package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The hosts that a namespace's rules for a wildcard, or without a host, must not serve. The namespace has rules for them
 * that are ignored, so their requests would reach its Services without the guards of those rules.
 */
@NullMarked
record IgnoredHosts(String namespace, String widerHost) implements Inputs.Query<List<String>> {

    /** Returns the match of a rule, without the ignored hosts that it covers. */
    static Map<String, Object> matchOf(HostShare.Entry rule, Inputs inputs) {
        Map<String, Object> match = rule.path().match();
        String host = rule.path().host();
        boolean isWide = host.isEmpty() || host.startsWith("*");
        List<String> ignored =
                isWide ? inputs.get(new IgnoredHosts(rule.ingress().namespace(), host)) : List.of();
        return ignored.isEmpty() ? match : PathRoutes.merged(match, Map.of("not", ClosedHosts.exclusions(ignored)));
    }

    @Override
    public List<String> compute(Inputs inputs) {
        return inputs.get(new ServedIngresses.Find()).owners().ignoredHosts(namespace).stream()
                .filter(host -> !host.equals(widerHost)
                        && DroppedIngresses.overlapping(host).contains(widerHost))
                .toList();
    }
}
