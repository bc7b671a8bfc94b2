package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Which requests of a path go to its canary: by header, then by cookie, then by weight. */
@NullMarked
final class Canary {

    /** Further keys of a match, with the action for those requests. */
    record Choice(Map<String, Object> condition, Map<String, Object> action) {
        static List<Choice> always(Map<String, Object> action) {
            return List.of(new Choice(Map.of(), action));
        }
    }

    private record Rule(Map<String, Object> condition, boolean toCanary) {}

    private static final int MAX_WEIGHT = 1_000_000;

    private final List<Rule> rules = new ArrayList<>();
    private final String pool;
    private final boolean hasPods;
    private final int weight;
    private final int total;

    /** Checks all that the canary adds, so that it cannot make a route of the main Ingress invalid. */
    Canary(HostShare.Claim claim, Backends backends, Map<String, Object> poolKeys)
            throws InvalidException, UnresolvedException {
        HostShare.Entry canary = Objects.requireNonNull(claim.canary());
        Annotations own = canary.ingress().annotations;
        Annotations main = claim.main().ingress().annotations;
        own.requireSupported();
        for (String name : Stream.concat(
                        Annotations.GUARDS.stream(),
                        Snippet.NAMES.stream()
                                .filter(each -> own.snippet(each).mayGuard()
                                        || (each.equals(Snippet.OF_LOGIN)
                                                && !own.snippet(each).headers().isEmpty())))
                .toList()) {
            if (own.has(name) && !own.text(name).equals(main.text(name))) {
                throw new InvalidException("its annotation " + name + " differs from that of "
                        + claim.main().ingress().key() + ", whose guards it would get");
            }
        }
        if (canary.ingress().clientAuth != null) {
            canary.ingress().clientAuth.requireMetBy(claim.clientAuth(), backends.inputs);
        }
        total = own.number("canary-weight-total", 100);
        weight = Math.min(total, own.number("canary-weight", 0));
        if (total < 1 || total > MAX_WEIGHT) {
            throw own.invalid("canary-weight-total", "1.." + MAX_WEIGHT);
        }
        addHeaderRules(own);
        String cookie = own.text("canary-by-cookie");
        if (!cookie.matches("[\\w.-]*")) {
            throw own.invalid("canary-by-cookie", "the name of a cookie");
        } else if (!cookie.isEmpty()) {
            for (String value : List.of("always", "never")) {
                addRule(
                        "Cookie",
                        "regex",
                        "(^|;) *" + cookie.replace(".", "\\.") + "=" + value + " *(;|$)",
                        value.equals("always"));
            }
        }
        IngressPath path = canary.path();
        pool = backends.pool(path, PathRoutes.merged(poolKeys, new ProxyAnnotations(own).affinity(path)));
        hasPods = rules.isEmpty() || backends.hasPods(pool);
    }

    private void addHeaderRules(Annotations own) throws InvalidException {
        String header = own.text("canary-by-header");
        String value = own.text("canary-by-header-value");
        String pattern = own.text("canary-by-header-pattern");
        if (header.isEmpty()) {
            return;
        }
        if (!value.isEmpty()) {
            addRule(header, "equals", value, true);
        } else if (!pattern.isEmpty()) {
            addRule(header, "regex", pattern, true);
        } else {
            addRule(header, "equals", "always", true);
            addRule(header, "equals", "never", false);
        }
    }

    private void addRule(String header, String test, String value, boolean toCanary) throws InvalidException {
        Map<String, Object> condition = Map.of("headers", Map.of(header, Map.of(test, value)));
        Fragments.route(PathRoutes.route(condition, PathRoutes.error(503)), PathForm.NORMALIZED);
        rules.add(new Rule(condition, toCanary));
    }

    List<Choice> choices(String main) {
        List<Choice> choices = new ArrayList<>();
        rules.forEach(rule ->
                choices.add(new Choice(rule.condition(), Map.of("pool", rule.toCanary() && hasPods ? pool : main))));
        choices.addAll(Choice.always(
                weight == 0 || pool.equals(main)
                        ? Map.of("pool", main)
                        : Map.of(
                                "split",
                                List.of(
                                        Map.of("pool", main, "weight", total - weight),
                                        Map.of("pool", pool, "weight", weight)))));
        return choices;
    }
}
