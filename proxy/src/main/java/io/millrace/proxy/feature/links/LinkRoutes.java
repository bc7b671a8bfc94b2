package io.millrace.proxy.feature.links;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.Delivery;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routes that show and drain links. */
@NullMarked
public final class LinkRoutes {

    private static final Logger LOG = LoggerFactory.getLogger(LinkRoutes.class);

    /** All links. */
    public record LinkList(List<LinkReport> links) {}

    /** A request to drain a link, or to undo that. */
    record LinkChange(
            @JsonPropertyDescription("draining; ready clears the override") @Nullable
            String state,

            @JsonPropertyDescription("Reason for the log and events; may be missing") @Nullable
            String reason,

            @JsonPropertyDescription("Clear the override after this time, such as 30m; never if missing") @Nullable
            String expires,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    /** A link after a change. */
    public record ChangedLink(
            @JsonPropertyDescription("Missing if a reload has removed it") @Nullable
            LinkReport link,

            @JsonPropertyDescription("What the remaining links of this node cannot carry")
            List<String> warnings) {}

    private final NodeContext node;

    LinkRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get(
                        "/links",
                        "The health and load of the links to backends",
                        LinkList.class,
                        call -> Answer.json(new LinkList(LinkReport.of(node)))),
                Route.post(
                        "/links/{link}",
                        "Drain a link, or undo that",
                        LinkChange.class,
                        ChangedLink.class,
                        this::change));
    }

    private Answer change(Call call) throws Problem {
        LinkChange change = call.body(LinkChange.class);
        boolean drain = change != null && "draining".equalsIgnoreCase(change.state());
        if (change == null || (!drain && !"ready".equalsIgnoreCase(change.state()))) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "state (expected: draining or ready)");
        }
        String name = call.named("link");
        // A drain outlives a reload that removes its link, and must still be clearable.
        if (node.part(NodeLinks.class).links().named(name) == null && (drain || drains().decision(name) == null)) {
            throw new Problem(HttpResponseStatus.NOT_FOUND, "no such link (expected: one listed in /links)");
        }
        Origin origin = Steering.origin(call, change.reason());
        List<String> warnings = drain ? warnings(name) : List.of();
        CompletableFuture<Delivery> delivery = drain ? drain(name, change, origin) : clear(name, change, origin);
        LinkReport link = LinkReport.of(node).stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElse(null);
        return Scoped.respond(delivery, new ChangedLink(link, warnings));
    }

    private CompletableFuture<Delivery> drain(String name, LinkChange change, Origin origin) throws Problem {
        Duration lasting = Steering.lastingOrNull(change.expires());
        Instant until = lasting == null ? null : origin.at().plus(lasting);
        CompletableFuture<Delivery> delivery = Scoped.make(() -> drains().drain(name, origin, until, change.scope()));
        LOG.info("admin: link {} is draining{}, by {}", name, until == null ? "" : ", until " + until, origin);
        return delivery;
    }

    private CompletableFuture<Delivery> clear(String name, LinkChange change, Origin origin) throws Problem {
        if (change.expires() != null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "expires (expected: none when an override is cleared)");
        }
        CompletableFuture<Delivery> delivery = Scoped.make(() -> drains().clear(name, origin, change.scope()));
        LOG.info("admin: link {} is as configured, by {}", name, origin);
        return delivery;
    }

    private List<String> warnings(String name) {
        LinkHealth health = node.part(NodeLinks.class).health();
        Stream<String> overloads = health.headroom().without(Set.of(name)).stream()
                .filter(loss -> loss.overloads() || loss.remaining().isEmpty())
                .map(loss -> warning(name, loss));
        return Stream.concat(overloads, health.leftDegraded(List.of(name)).stream())
                .toList();
    }

    private static String warning(String name, LinkLoss loss) {
        return loss.remaining().isEmpty()
                ? loss.describeZones() + " has no other link in service, so its traffic stays on a drained link"
                : "without " + name + ", " + loss.describe();
    }

    private LinkDrains drains() {
        return node.part(NodeLinks.class).drains();
    }
}
