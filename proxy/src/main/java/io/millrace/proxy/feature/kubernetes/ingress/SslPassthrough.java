package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.feature.kubernetes.model.RouteMemory;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** What the annotation ssl-passthrough asks for. Whether a host gets it is decided when all its routes are known. */
@NullMarked
record SslPassthrough(Inputs inputs, Ingress ingress, Backends backends, RouteMemory memory, List<String> warnings) {

    List<Contribution.Passthrough> of(List<HostShare> shares) throws InvalidException {
        List<Contribution.Passthrough> all = new ArrayList<>();
        for (HostShare share : shares) {
            if (ingress.isCanary
                    || !ingress.annotations.isTrue("ssl-passthrough")
                    || ingress.redirectTarget(share.host()) != null) {
                continue;
            }
            HostShare.Claim root = share.claims().stream()
                    .filter(claim -> claim.main().path().text().equals("/")
                            && claim.main().path().type() != IngressPath.Type.EXACT)
                    .max(Comparator.comparingLong(HostShare.Claim::rank))
                    .orElse(null);
            if (root == null || HostClaim.isWide(share.host())) {
                warnings.add(Contribution.Passthrough.refusal(share.host(), "it needs an exact host with the path /"));
                continue;
            }
            try {
                all.addAll(of(root, ObjectNames.of(ingress.key(), "tls" + all.size())));
                warnOfOtherServices(root.main().path());
            } catch (UnresolvedException e) {
                warnings.add(Contribution.Passthrough.refusal(share.host(), String.valueOf(e.getMessage())));
            }
        }
        return all;
    }

    private List<Contribution.Passthrough> of(HostShare.Claim root, String name)
            throws InvalidException, UnresolvedException {
        Map<String, Object> host = Map.of("host", root.tier().host());
        Map<String, Object> access = new LimitAnnotations(ingress.annotations, ingress.key())
                .sources(root.ofHost())
                .access();
        RouteConfig relay = memory.route(
                Map.of(
                        "name",
                        name,
                        "match",
                        PathRoutes.merged(host, sources(access)),
                        "pool",
                        backends.layer4Pool(root.main().path())),
                PathForm.NORMALIZED);
        // On 421, a browser that has reused the connection of another host opens one with this name.
        Map<String, Object> misdirected = PathRoutes.merged(PathRoutes.error(421), access);
        misdirected.putAll(Map.of("name", name, "match", host));
        List<Contribution.Passthrough> all = new ArrayList<>();
        for (ListenerConfig listener : inputs.ingressListeners()) {
            if (listener.tls() != null) {
                PathForm form = Objects.requireNonNull(
                        inputs.settings().ingress().listeners().get(listener.name()));
                all.add(new Contribution.Passthrough(
                        relay,
                        new Contribution.RankedRoute(
                                listener.name(),
                                memory.route(misdirected, form),
                                root.tier(),
                                root.tier().rank(Tier.BEST_MATCH),
                                "")));
            }
        }
        return all;
    }

    private void warnOfOtherServices(IngressPath root) {
        inputs.get(new ServedIngresses.OnHost(root.host())).ingresses().stream()
                .filter(each -> each.namespace().equals(ingress.namespace()))
                .flatMap(each -> each.paths(root.host()).stream())
                .filter(path -> !path.isChallenge() && !path.service().equals(root.service()))
                .findFirst()
                .ifPresent(path -> warnings.add("while TLS is passed through, the Service " + root.service()
                        + " also gets the requests for " + path.describe()));
    }

    /** The source ranges as keys of a match. TLS ends here for the other clients, which then get 403. */
    private static Map<String, Object> sources(Map<String, Object> access) {
        Map<String, Object> match = new HashMap<>();
        if (access.get("access") instanceof Map<?, ?> lists) {
            if (lists.get("allow") instanceof List<?> allow) {
                match.put("source", allow);
            }
            if (lists.get("deny") instanceof List<?> deny && !deny.isEmpty()) {
                match.put("not", Map.of("source", deny));
            }
        }
        return match;
    }
}
