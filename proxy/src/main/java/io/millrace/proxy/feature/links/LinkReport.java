package io.millrace.proxy.feature.links;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.link.LinkState;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.Decision;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The health and load of a link to backends. */
@NullMarked
public record LinkReport(
        String name,

        @JsonPropertyDescription("Over all zones; partial if it has failed towards some and is up towards others")
        LinkStatus.State state,

        @JsonPropertyDescription("Why it is not up; missing otherwise") @Nullable
        String cause,

        @JsonPropertyDescription("Share of the last 100 checks that were lost; missing if none is measured") @Nullable
        Double loss,

        @JsonPropertyDescription("Median round trip of the last 100 checks; missing if none is measured") @Nullable
        Double delayMillis,

        boolean drained,

        @JsonPropertyDescription("Missing unless it is drained") @Nullable
        LinkDrain override,

        @JsonPropertyDescription("Bits a second in each direction; missing if it is not configured") @Nullable
        Long bandwidth,

        @JsonPropertyDescription("Bits a second now") long sent,
        long received,

        @JsonPropertyDescription("Highest bits a second in the last minute")
        long peakSent,

        long peakReceived,
        long connections,

        @JsonPropertyDescription("Peak divided by the bandwidth left if this link failed; may be missing") @Nullable
        Double loadIfLost,

        @JsonPropertyDescription("Missing while the remaining links could carry the load") @Nullable
        String warning,

        List<LinkToZone> zones) {

    /** What a link is to a zone. */
    public enum LinkRole {
        PRIMARY,
        BACKUP
    }

    /** A link towards one zone. */
    public record LinkToZone(
            String pool,
            String zone,
            LinkRole role,
            LinkState state,

            @JsonPropertyDescription("Whether it gets new connections")
            boolean active,

            @JsonPropertyDescription("Whether a drill has taken it out")
            boolean drilled,

            @JsonPropertyDescription("Why it is not up; missing otherwise") @Nullable
            String cause,

            @JsonPropertyDescription("Time until traffic returns; missing unless it is in hold-down") @Nullable
            Long holdDownMillis) {

        static LinkToZone of(ZoneLinkStatus zone) {
            return new LinkToZone(
                    zone.pool(),
                    zone.zone(),
                    zone.backup() ? LinkRole.BACKUP : LinkRole.PRIMARY,
                    zone.state(),
                    zone.active(),
                    zone.drilled(),
                    zone.cause().isEmpty() ? null : zone.cause(),
                    zone.state() == LinkState.HOLD_DOWN || zone.holdDownNanos() > 0
                            ? (Long) TimeUnit.NANOSECONDS.toMillis(zone.holdDownNanos())
                            : null);
        }
    }

    /** Who drained a link, and why. */
    public record LinkDrain(
            String by,
            String from,
            String reason,
            Instant at,

            @JsonPropertyDescription("Expiry time; missing if it never expires") @Nullable
            Instant until,

            OverrideScope scope,

            @JsonPropertyDescription("The node that took the call")
            String node) {

        static LinkDrain of(Decision decision) {
            Origin origin = decision.origin();
            return new LinkDrain(
                    origin.by(),
                    origin.from(),
                    origin.reason(),
                    origin.at(),
                    decision.until(),
                    decision.scope(),
                    decision.node());
        }
    }

    /** All links of a node, in the order of the configuration. */
    public static List<LinkReport> of(NodeContext node) {
        NodeLinks links = node.part(NodeLinks.class);
        return links.health().status().stream()
                .map(status -> of(status, links.drains().decision(status.link().name())))
                .toList();
    }

    public static @Nullable List<LinkReport> ofOrNull(NodeContext node) {
        List<LinkReport> links = of(node);
        return links.isEmpty() ? null : links;
    }

    private static LinkReport of(LinkStatus status, @Nullable Decision drain) {
        long bandwidth = status.link().config().bitsPerSecond();
        LinkLoss ifLost = status.ifLost();
        String cause = status.zones().stream()
                .filter(zone ->
                        status.state() != LinkStatus.State.UP && !zone.cause().isEmpty())
                .max(Comparator.comparing(ZoneLinkStatus::failed))
                .map(ZoneLinkStatus::cause)
                .orElse(null);
        return new LinkReport(
                status.link().name(),
                status.state(),
                cause,
                Double.isNaN(status.loss()) ? null : (Double) status.loss(),
                Double.isNaN(status.delaySeconds()) ? null : (Double) (Math.round(status.delaySeconds() * 1e6) / 1e3),
                status.drained(),
                drain == null ? null : LinkDrain.of(drain),
                bandwidth == 0 ? null : (Long) bandwidth,
                status.sent(),
                status.received(),
                status.peakSent(),
                status.peakReceived(),
                status.link().connections().sum(),
                ifLost == null || ifLost.bitsPerSecond() == 0 ? null : (Double) ifLost.load(),
                status.warning(),
                status.zones().stream()
                        .filter(zone -> !zone.zone().isEmpty())
                        .map(LinkToZone::of)
                        .toList());
    }
}
