package io.millrace.proxy.node;

import io.millrace.proxy.config.CompressionConfig;
import io.millrace.proxy.config.ErrorPagesConfig;
import io.millrace.proxy.config.Policies;
import io.millrace.proxy.config.RewriteConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.StaticConfig;
import io.millrace.proxy.feature.policy.compression.Compression;
import io.millrace.proxy.feature.policy.files.FileThreads;
import io.millrace.proxy.feature.policy.files.StaticFiles;
import io.millrace.proxy.traffic.policy.ErrorPages;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Compiles the parts of a route's plan that make or change response bodies. */
@NullMarked
final class ContentCompiler {

    /** Made on first use and shared by the process, as its file descriptors are. */
    private static final class Shared {
        static final FileThreads FILE_THREADS = new FileThreads(Math.min(16_384, Descriptors.limit() / 4));
    }

    private ContentCompiler() {}

    static StaticFiles staticFiles(StaticConfig config, RouteConfig route, PolicyScope scope) {
        RewriteConfig rewrite = route.policies().find(RewriteConfig.class);
        boolean mounted = rewrite != null
                && rewrite.prefix() != null
                && route.match().paths().stream().noneMatch(path -> path.startsWith("="));
        return new StaticFiles(config, mounted, Shared.FILE_THREADS, scope);
    }

    /** A route's page for a status replaces the listener's. */
    static Optional<ResponseFilter> errorPages(Policies listener, Policies route, PolicyScope scope) {
        Map<Integer, ErrorPagesConfig.Page> pages = new HashMap<>();
        Stream.of(listener, route)
                .flatMap(policies -> Stream.ofNullable(policies.find(ErrorPagesConfig.class)))
                .forEach(config -> pages.putAll(config.byStatus()));
        return pages.isEmpty() ? Optional.empty() : Optional.of(new ErrorPages(pages, scope));
    }

    /** A route's settings replace the listener's. */
    static Optional<ResponseFilter> compression(Policies listener, Policies route, PolicyScope scope) {
        return Stream.of(route, listener)
                .flatMap(policies -> Stream.ofNullable(policies.find(CompressionConfig.class)))
                .findFirst()
                .filter(CompressionConfig::enabled)
                .map(config -> new Compression(config, scope));
    }
}
