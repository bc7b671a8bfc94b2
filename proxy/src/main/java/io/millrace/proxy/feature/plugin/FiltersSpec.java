package io.millrace.proxy.feature.plugin;

import io.millrace.proxy.config.LoginHeadersConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The policy {@code filters}. */
@NullMarked
public final class FiltersSpec extends PolicyType<List<Located<Values>>, FiltersSpec.Filters> {
    /**
     * The filters of a listener or route, in their order.
     *
     * @param editedHeaders the request headers that they list as set or removed
     * @param mayEditAnyHeader whether one of them has no such list
     */
    public record Filters(List<PluginUse> uses, List<String> editedHeaders, boolean mayEditAnyHeader)
            implements PolicyConfig {
        @Override
        public String describe() {
            return uses.stream().map(PluginUse::name).collect(Collectors.joining(", ", "filters: ", ""));
        }

        @Override
        public Protection protection() {
            return Protection.DENY;
        }

        /** A filter may decide by the route or the path, so passing it on one route says nothing about another. */
        @Override
        public Object check(MatchConfig route) {
            return List.of(uses, route);
        }

        @Override
        public boolean decidesByPath() {
            return true;
        }

        @Override
        public boolean withholds(String header) {
            return mayEditAnyHeader || editedHeaders.stream().anyMatch(header::equalsIgnoreCase);
        }

        @Override
        public String requestEdits() {
            return uses.stream().map(PluginUse::fingerprint).collect(Collectors.joining(" "));
        }
    }

    public FiltersSpec() {
        super(PluginSpec.FILTERS, Phase.GUARD, Merge.ADD);
    }

    @Override
    public Filters build(List<Located<Values>> items) {
        return new Filters(
                PluginSpec.filters(items), PluginSpec.editedHeaders(items), PluginSpec.mayEditAnyHeader(items));
    }

    @Override
    public void compile(Filters config, PolicyContext context, PlanBuilder plan) {
        NodePlugins plugins = context.part(NodePlugins.class);
        plan.endRateLimits();
        PolicyScope scope = context.scope();
        for (PluginUse use : config.uses()) {
            plan.filterRequests(new PluginFilter(scope.follow(() -> plugins.filter(use)), scope));
        }
    }

    /** A client of an exempt route must not supply what the filters would. */
    @Override
    public void compileExemption(Filters ofListener, PlanBuilder plan) {
        List<HeaderName> edited = ofListener.editedHeaders().stream()
                .filter(name -> !LoginHeadersConfig.isCredential(name))
                .map(HeaderName::of)
                .filter(name -> name.kind() == FieldName.OTHER)
                .toList();
        if (!edited.isEmpty()) {
            plan.filterRequests(request -> {
                edited.forEach(request::removeHeader);
                return Decision.CONTINUE;
            });
        }
    }
}
