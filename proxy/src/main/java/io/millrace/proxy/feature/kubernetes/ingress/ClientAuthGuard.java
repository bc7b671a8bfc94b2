package io.millrace.proxy.feature.kubernetes.ingress;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.net.tls.ClientCas;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy that each route of a host with {@code auth-tls-secret} has. It has no key in the file. */
@NullMarked
record ClientAuthGuard(
        ClientAuth rule, ClientCas cas, @Nullable Pattern subject) implements PolicyConfig {

    /** Also its name among the keys of a route, which {@link IngressTranslator} takes it from. */
    static final String NAME = "client-certificate";

    static final Type TYPE = new Type();

    static final class Type extends PolicyType<Boolean, ClientAuthGuard> {
        private Type() {
            super(Key.required(NAME, Scalars.bool(), ""), Phase.GUARD, Merge.ROUTE_ONLY);
        }

        @Override
        public ClientAuthGuard build(Boolean value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void compile(ClientAuthGuard guard, PolicyContext context, PlanBuilder plan) {
            plan.filterRequests(new ClientAuthFilter(guard, context.scope()));
        }
    }

    RouteConfig addTo(RouteConfig route) {
        Map<PolicyKey<?, ?>, PolicyConfig> policies =
                new LinkedHashMap<>(route.policies().byType());
        policies.put(TYPE, this);
        return new RouteConfig(
                route.match(),
                route.name(),
                route.pool(),
                new Policies(policies, route.policies().pools()));
    }

    /** Not authentication, which would exempt its routes from the guards of the routes that they overlap. */
    @Override
    public Protection protection() {
        return Protection.DENY;
    }

    @Override
    public List<String> loginHeaders(Predicate<String> filled) {
        return ClientAuthFilter.HEADERS.stream().map(Object::toString).toList();
    }

    @Override
    public String describe() {
        return NAME + ": verified by " + rule.secret();
    }

    @Override
    public String toString() {
        return describe();
    }
}
