package io.millrace.proxy.feature.policy.errorpages;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The policy {@code error-pages}. */
@NullMarked
public final class ErrorPagesPolicy extends PolicyType<ErrorPagesConfig, ErrorPagesConfig> {

    private static final Key<ErrorPagesConfig> ERROR_PAGES = Key.optional(
            "error-pages",
            new ErrorPagesSpec(),
            "none",
            "Bodies for Millrace's own errors. A route's pages add to the listener's");

    public ErrorPagesPolicy() {
        super(ERROR_PAGES, Phase.CONTENT, Merge.COMBINE);
    }

    @Override
    public ErrorPagesConfig build(ErrorPagesConfig pages) {
        return pages;
    }

    /** A route's page for a status replaces the listener's. */
    @Override
    public ErrorPagesConfig combine(ErrorPagesConfig listener, ErrorPagesConfig route) {
        Map<Integer, ErrorPagesConfig.Page> pages = new HashMap<>(listener.byStatus());
        pages.putAll(route.byStatus());
        return new ErrorPagesConfig(pages);
    }

    @Override
    public void compile(ErrorPagesConfig config, PolicyContext context, PlanBuilder plan) {
        if (!config.byStatus().isEmpty()) {
            plan.filterResponses(new ErrorPages(config.byStatus(), context.scope()));
        }
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : errorfiles?|errorpage : write error-pages: { 503: FILE }");
    }
}
