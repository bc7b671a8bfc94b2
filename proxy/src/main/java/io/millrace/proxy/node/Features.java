package io.millrace.proxy.node;

import io.millrace.proxy.config.schema.Extension;
import io.millrace.proxy.config.schema.Extensions;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The one list of features and route policies, and the only class outside {@code feature} that names any. The names
 * are fully qualified, so that each takes exactly one line.
 */
@NullMarked
public final class Features implements Extensions.Provider {

    @Override
    public List<Extension> extensions() {
        Extension[] all = {
            // Features start in this order and stop in reverse.
            new io.millrace.proxy.feature.links.LinksFeature(),
            new io.millrace.proxy.feature.plugin.PluginFeature(),
            new io.millrace.proxy.feature.discovery.DiscoveryFeature(),
            new io.millrace.proxy.feature.kubernetes.KubernetesFeature(),
            new io.millrace.proxy.feature.policy.auth.JwtFeature(),
            // It binds ports, so it follows the features that wait for other services in a start.
            new io.millrace.proxy.feature.gtm.GtmFeature(),
            new io.millrace.proxy.feature.overload.OverloadFeature(),
            new io.millrace.proxy.feature.capacity.CapacityFeature(),
            new io.millrace.proxy.feature.drill.DrillFeature(),
            new io.millrace.proxy.feature.ha.HaFeature(),
            new io.millrace.proxy.feature.ha.NodeDrainFeature(),
            new io.millrace.proxy.feature.bans.BansFeature(),
            new io.millrace.proxy.feature.forwarding.ForwardingFeature(),
            new io.millrace.proxy.feature.otlp.OtlpFeature(),
            new io.millrace.proxy.feature.cache.CacheFeature(),
            new io.millrace.proxy.feature.policy.buffering.BufferingFeature(),
            new io.millrace.proxy.feature.acme.AcmeFeature(),
            new io.millrace.proxy.feature.tap.TapFeature(),
            new io.millrace.proxy.feature.connections.ConnectionsFeature(),
            new io.millrace.proxy.feature.clients.ClientsFeature(),
            new io.millrace.proxy.feature.importer.ImportFeature(),
            new io.millrace.proxy.feature.policy.files.PrivateFilesFeature(),

            // Route policies. Within a phase they run in this order.
            new io.millrace.proxy.feature.policy.split.SplitSpec(),
            new io.millrace.proxy.feature.policy.redirect.RedirectSpec(),
            new io.millrace.proxy.feature.policy.respond.RespondSpec(),
            new io.millrace.proxy.feature.policy.files.StaticSpec(),
            new io.millrace.proxy.feature.policy.files.FastCgiSpec(),
            new io.millrace.proxy.feature.policy.access.RouteAccessSpec(),
            new io.millrace.proxy.feature.policy.ratelimit.RateLimitSpec(),
            new io.millrace.proxy.feature.policy.concurrency.ConcurrencyLimitSpec(),
            new io.millrace.proxy.feature.policy.auth.AuthSpec(),
            new io.millrace.proxy.feature.plugin.FiltersSpec(),
            new io.millrace.proxy.feature.policy.maxbody.BodyLimitSpec(),
            new io.millrace.proxy.feature.policy.rewrite.RewriteSpec(),
            new io.millrace.proxy.feature.policy.headers.HeaderEditsSpec.OfRequests(),
            new io.millrace.proxy.feature.policy.timeouts.RouteTimeoutsSpec(),
            new io.millrace.proxy.feature.policy.buffering.BufferingSpec(),
            new io.millrace.proxy.feature.policy.retries.RetriesSpec(),
            new io.millrace.proxy.feature.policy.priority.PrioritySpec(),
            new io.millrace.proxy.feature.policy.mirror.MirrorSpec(),
            new io.millrace.proxy.feature.cache.CacheSpec(),
            new io.millrace.proxy.feature.policy.files.InternalRedirectSpec(),
            new io.millrace.proxy.feature.policy.errorpages.ErrorPagesPolicy(),
            new io.millrace.proxy.feature.policy.headers.HeaderEditsSpec.OfResponses(),
            new io.millrace.proxy.feature.policy.cors.CorsSpec(),
            new io.millrace.proxy.feature.policy.cookies.ResponseCookiesSpec(),
            new io.millrace.proxy.feature.policy.compression.CompressionSpec(),
            new io.millrace.proxy.feature.policy.responserate.ResponseRateSpec(),
        };
        return List.of(all);
    }
}
