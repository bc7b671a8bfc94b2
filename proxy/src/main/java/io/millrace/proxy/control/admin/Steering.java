package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.WallClock;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The hand of an operator on endpoints and zones. Each change is a line of the log: what, who, from where, why. */
public final class Steering {

    private static final Logger LOG = LoggerFactory.getLogger(Steering.class);

    private static final int MAX_REASON = 200;

    private static final int MAX_NAMED = 5;

    /** The description of {@code force} in a request. */
    public static final String FORCE =
            "false refuses, with 422, a change that leaves a pool or DNS policy with nothing healthy; true if missing";

    private final NodeDecisions decisions;
    private final NodeHealth health;

    public Steering(NodeDecisions decisions, NodeHealth health) {
        this.decisions = decisions;
        this.health = health;
    }

    /** What an operator wants of an endpoint or a zone. */
    public record Change(
            @JsonPropertyDescription("ready, draining or maintenance; unchanged if missing")
            AdminState state,

            @JsonPropertyDescription("0..256, for an endpoint only; unchanged if missing")
            Integer weight,

            @JsonPropertyDescription("Reason for the log and events; may be missing")
            String reason,

            @JsonPropertyDescription("Clear the override after this time, such as 30m; never if missing")
            String expires,

            @JsonPropertyDescription(FORCE) Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) OverrideScope scope)
            implements Scoped {}

    /** Why something is done. */
    public record Reason(
            @JsonPropertyDescription("Reason for the log and events; may be missing")
            String reason,

            @JsonPropertyDescription(FORCE) Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) OverrideScope scope)
            implements Scoped {}

    /** Says what {@code call} asks for of {@code scope}. */
    public CompletableFuture<Delivery> change(Scope scope, Call call) throws Problem {
        Change change = call.body(Change.class);
        Duration lasting = lastingOrNull(change.expires());
        if (change.state() == null && change.weight() == null) {
            throw refused("nothing to change (expected: state, weight or both)");
        }
        if (change.weight() != null && scope.member() == null) {
            throw refused("a zone has no weight (expected: state)");
        }
        if (change.weight() != null && (change.weight() < 0 || change.weight() > AdminOverride.MAX_WEIGHT)) {
            throw refused("weight " + change.weight() + " (expected: 0.." + AdminOverride.MAX_WEIGHT + ")");
        }
        Origin origin = origin(call, change.reason());
        List<AdminOverride> said = new ArrayList<>();
        if (change.state() != null) {
            said.add(new AdminOverride(scope, change.state(), null, origin, lasting));
        }
        if (change.weight() != null) {
            said.add(new AdminOverride(scope, null, change.weight(), origin, lasting));
        }
        refuseToEmpty(
                change.force(), () -> health.preview(said).map(this::emptiedBy).orElse(List.of()));
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.overrides().set(said, change.scope()));
        said.forEach(Steering::log);
        return delivery;
    }

    private List<String> emptiedBy(List<AdminOverride> all) {
        return health.monitor().emptiedBy(all).stream()
                .map(pool -> "pool " + pool + " would have no healthy endpoint in service")
                .toList();
    }

    /** Errors: 422 with one line for each of the first {@code harms}, if there are any and {@code force} is false. */
    public static void refuseToEmpty(Boolean force, Supplier<List<String>> harms) throws Problem {
        List<String> all = Boolean.FALSE.equals(force) ? harms.get() : List.of();
        if (!all.isEmpty()) {
            String named = String.join("\n", all.subList(0, Math.min(all.size(), MAX_NAMED)));
            String more = all.size() > MAX_NAMED ? "\nand " + (all.size() - MAX_NAMED) + " more" : "";
            throw new Problem(HttpResponseStatus.UNPROCESSABLE_ENTITY, named + more);
        }
    }

    public static Duration lastingOrNull(String expires) throws Problem {
        Duration lasting = expires == null ? null : Durations.parseOrNull(expires, "1s", "365d");
        if (expires != null && lasting == null) {
            throw refused("expires (expected: a duration 1s..365d such as 30m)");
        }
        return lasting;
    }

    private static void log(AdminOverride override) {
        String what = override.state() == null ? "weight " + override.weight() : Words.word(override.state());
        String until = override.untilOrNull() == null ? "" : ", until " + override.untilOrNull();
        LOG.info("admin: {} is {}{}, by {}", words(override.scope()), what, until, override.origin());
    }

    /** Takes back what was said of {@code scope}, so that the configuration holds again. */
    public CompletableFuture<Delivery> restore(Scope scope, Call call) throws Problem {
        Reason body = call.body(Reason.class);
        Origin origin = origin(call, body.reason());
        refuseToEmpty(
                body.force(),
                () -> emptiedBy(health.overrides().stream()
                        .filter(override -> !override.scope().target().equals(scope.target()))
                        .toList()));
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.overrides().clear(scope, origin, body.scope()));
        LOG.info("admin: {} is as configured, by {}", words(scope), origin);
        return delivery;
    }

    /** Returns traffic to the tiers of {@code pool} that wait for it. */
    public CompletableFuture<Delivery> failBack(String pool, Call call) throws Problem {
        Reason body = call.body(Reason.class);
        Origin origin = origin(call, body.reason());
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.holds().failBack(pool, origin, body.scope()));
        LOG.info("admin: failback of pool {}, by {}", pool, origin);
        return delivery;
    }

    /** Who does something, from where, and why. */
    public static Origin origin(Call call, String reasonOrNull) throws Problem {
        String reason = reasonOrNull == null ? "" : reasonOrNull;
        if (reason.length() > MAX_REASON || reason.chars().anyMatch(Character::isISOControl)) {
            throw refused("reason (expected: one line of at most " + MAX_REASON + " characters)");
        }
        return new Origin(
                call.caller().name(),
                call.caller().address(),
                reason,
                WallClock.source().instant());
    }

    private static String words(Scope scope) {
        String pool = scope.pool() == null ? "of all pools" : "of pool " + scope.pool();
        return scope.member() == null ? "zone " + scope.zone() + " " + pool : "endpoint " + scope.member() + " " + pool;
    }

    private static Problem refused(String detail) {
        return new Problem(HttpResponseStatus.BAD_REQUEST, detail);
    }
}
