package io.millrace.proxy.feature.bans;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.LookAlikes;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routes that list, set and end bans. An address is never part of a path, because a block has a slash. */
@NullMarked
final class BanRoutes {

    static final String PATH = "/bans";
    static final String REMOVE_PATH = PATH + "/remove";
    static final int DEFAULT_LIMIT = 100;

    private static final Logger LOG = LoggerFactory.getLogger(BanRoutes.class);

    private static final int MAX_LIMIT = 1_000;
    private static final Duration DEFAULT_LASTING = Duration.ofHours(1);
    private static final String ADDRESS = "An IP address, or a block such as 203.0.113.0/24";
    private static final String REASON = "Reason for the log and events; may be missing";

    record BanList(
            @JsonPropertyDescription("All active bans of this node")
            int total,

            @JsonPropertyDescription("Those that match the address, on all pages")
            long matching,

            @JsonPropertyDescription("One page, the newest first")
            List<BanReport> bans) {}

    record BanRequest(
            @JsonPropertyDescription(ADDRESS) @Nullable String address,

            @JsonPropertyDescription("End the ban after this time, such as 30m; 1h if missing") @Nullable
            String expires,

            @JsonPropertyDescription(REASON) @Nullable String reason,

            @JsonPropertyDescription(
                    "true allows a trusted proxy, a node of the cluster and a block wider than /16 (IPv6: /32), which"
                            + " otherwise get 422")
            @Nullable
            Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    record Banned(BanReport ban) {}

    record UnbanRequest(
            @JsonPropertyDescription(ADDRESS) @Nullable String address,
            @JsonPropertyDescription(REASON) @Nullable String reason,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    record Unbanned(
            String address,

            @JsonPropertyDescription("The bans that still hold the address, such as that of a wider block")
            List<BanReport> stillBannedBy) {}

    private final NodeContext node;

    BanRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get(PATH, "The active bans", BanList.class, this::list)
                        .asking(Map.of(
                                "address", "Only bans that hold this address or block, or lie within it",
                                "limit", "At most so many, up to " + MAX_LIMIT + "; " + DEFAULT_LIMIT + " if missing",
                                "offset", "Skip so many")),
                Route.post(
                        PATH,
                        "Ban a client address, and end its connections",
                        BanRequest.class,
                        Banned.class,
                        this::ban),
                Route.post(REMOVE_PATH, "End a ban", UnbanRequest.class, Unbanned.class, this::unban));
    }

    private Answer list(Call call) throws Problem {
        Block filter = call.query().containsKey("address") ? block(call.text("address")) : null;
        int limit = call.number("limit", DEFAULT_LIMIT, MAX_LIMIT);
        int offset = call.number("offset", 0, 1_000_000);
        return Answer.json(bans().read(table -> {
            Collection<Ban> matching = filter == null ? table.newestFirst() : table.overlapping(filter);
            return new BanList(
                    table.size(),
                    matching.size(),
                    matching.stream()
                            .skip(offset)
                            .limit(limit)
                            .map(BanReport::of)
                            .toList());
        }));
    }

    private Answer ban(Call call) throws Problem {
        BanRequest request = call.body(BanRequest.class);
        Block block = block(request.address());
        Duration lasting = Objects.requireNonNullElse(Steering.lastingOrNull(request.expires()), DEFAULT_LASTING);
        Origin origin = Steering.origin(call, request.reason());
        List<String> risks = BanRisks.of(block, node.active().config(), node.peerAddresses());
        if (!risks.isEmpty() && !Boolean.TRUE.equals(request.force())) {
            throw new Problem(HttpResponseStatus.UNPROCESSABLE_ENTITY, String.join("\n", risks));
        }
        Bans.Changed changed = Scoped.make(() -> bans().ban(block, lasting, origin, request.scope()));
        BanReport ban = BanReport.of(changed.ban());
        LOG.info("admin: {} is banned until {}, by {}", block, ban.until(), origin);
        return Scoped.respond(changed.delivery(), new Banned(ban));
    }

    private Answer unban(Call call) throws Problem {
        UnbanRequest request = call.body(UnbanRequest.class);
        Block block = block(request.address());
        Origin origin = Steering.origin(call, request.reason());
        Bans.Changed changed =
                Scoped.make(() -> bans().unban(block, origin, request.scope())).orElse(null);
        List<BanReport> covering = bans().read(table -> table.covering(block)).stream()
                .map(BanReport::of)
                .toList();
        if (changed == null) {
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND,
                    covering.isEmpty()
                            ? "there is no ban of " + block
                            : block + " has no ban of its own; unban the block that holds it: "
                                    + covering.stream().map(BanReport::address).collect(Collectors.joining(", ")));
        }
        LOG.info("admin: {} is unbanned, by {}", block, origin);
        return Scoped.respond(changed.delivery(), new Unbanned(block.toString(), covering));
    }

    private static Block block(@Nullable String address) throws Problem {
        String text = Objects.requireNonNullElse(address, "");
        try {
            // A script that reads a list from Windows passes on the CR of each line.
            return Block.parse(LookAlikes.replaced(text).strip());
        } catch (IllegalArgumentException expected) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    "address " + Refused.quoted(text) + " (expected: " + expected.getMessage() + ")");
        }
    }

    private Bans bans() {
        return node.part(Bans.class);
    }
}
