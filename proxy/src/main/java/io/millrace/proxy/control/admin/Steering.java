package io.millrace.proxy.control.admin;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.healthcheck.pool.OverrideEffect;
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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    private static final String FORCE_OR_WAIT = "false refuses, with 422, a change that leaves a pool with nothing"
            + " healthy or, with wait, causes a failover; if missing, false with wait and else true";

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

            @JsonProperty("wait")
            @JsonPropertyDescription("Respond once no node has anything in flight there, or with 504 after this time,"
                    + " such as 2m; at once if missing")
            String waitFor,

            @JsonPropertyDescription(FORCE_OR_WAIT) Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) OverrideScope scope)
            implements Scoped {}

    /** Why something is done. */
    public record Reason(
            @JsonPropertyDescription("Reason for the log and events; may be missing")
            String reason,

            @JsonProperty("wait")
            @JsonPropertyDescription("For a restore only: clear the override once its endpoints pass their checks, and"
                    + " respond once every node has them UP, or with 504 after this time; at once if missing")
            String waitFor,

            @JsonPropertyDescription(FORCE_OR_WAIT) Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) OverrideScope scope)
            implements Scoped {

        /** The body of a call that cannot wait. */
        public static Reason withoutWait(Call call) throws Problem {
            Reason body = call.body(Reason.class);
            if (body.waitFor() != null) {
                throw refused("wait (expected: only in a change or a restore of an endpoint or a zone)");
            }
            return body;
        }
    }

    /** The body of a call to {@link #change}. */
    public Change validChange(List<Scope> scopes, Call call) throws Problem {
        Change change = call.body(Change.class);
        lastingOrNull(change.expires());
        if (change.state() == null && change.weight() == null) {
            throw refused("nothing to change (expected: state, weight or both)");
        }
        if (change.weight() != null && scopes.getFirst().member() == null) {
            throw refused("a zone has no weight (expected: state)");
        }
        if (change.weight() != null && (change.weight() < 0 || change.weight() > AdminOverride.MAX_WEIGHT)) {
            throw refused("weight " + change.weight() + " (expected: 0.." + AdminOverride.MAX_WEIGHT + ")");
        }
        origin(call, change.reason());
        return change;
    }

    /** Sets what {@code call} asks for: on all of {@code scopes}, or if it refuses on none. */
    public CompletableFuture<Delivery> change(List<Scope> scopes, Call call) throws Problem {
        Change change = validChange(scopes, call);
        Duration lasting = lastingOrNull(change.expires());
        Origin origin = origin(call, change.reason());
        List<AdminOverride> said = new ArrayList<>();
        for (Scope scope : scopes) {
            if (change.state() != null) {
                said.add(new AdminOverride(scope, change.state(), null, origin, lasting));
            }
            if (change.weight() != null) {
                said.add(new AdminOverride(scope, null, change.weight(), origin, lasting));
            }
        }
        refuseHarm(change.force(), change.waitFor() != null, scopes, () -> with(said));
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.overrides().set(said, change.scope()));
        said.forEach(Steering::log);
        return delivery;
    }

    /** The pools that this state would empty or fail over, in words. Changes nothing. */
    public List<String> harmsOfSetting(List<Scope> scopes, AdminState state) {
        Origin origin = decisions.store().automatic("");
        List<AdminOverride> next = scopes.stream()
                .map(scope -> new AdminOverride(scope, state, null, origin, null))
                .toList();
        return harms(with(next), scopes);
    }

    /** All overrides once these are set. Without room for them, nothing would change. */
    private List<AdminOverride> with(List<AdminOverride> next) {
        return health.preview(next).orElseGet(health::overrides);
    }

    /** All overrides once those of {@code scopes} are cleared. */
    public List<AdminOverride> without(List<Scope> scopes) {
        return health.overrides().stream().filter(isOf(scopes).negate()).toList();
    }

    public List<AdminOverride> overridesOf(List<Scope> scopes) {
        return health.overrides().stream().filter(isOf(scopes)).toList();
    }

    private static Predicate<AdminOverride> isOf(List<Scope> scopes) {
        Set<Scope> targets = scopes.stream().map(Scope::target).collect(Collectors.toSet());
        return override -> targets.contains(override.scope().target());
    }

    private void refuseHarm(Boolean force, boolean waits, List<Scope> scopes, Supplier<List<AdminOverride>> all)
            throws Problem {
        refuseToEmpty(force == null ? !waits : force, () -> harms(all.get(), waits ? scopes : List.of()));
    }

    /** Failovers count only in the pools of {@code scopes}. */
    private List<String> harms(List<AdminOverride> all, List<Scope> scopes) {
        Set<String> pools = scopes.stream().map(Scope::pool).collect(Collectors.toCollection(HashSet::new));
        Stream<String> emptied = health.monitor().emptiedBy(all).stream()
                .map(pool -> "pool " + pool + " would have no healthy endpoint in service");
        Stream<String> failedOver =
                health.monitor().effectsOf(all, pool -> pools.contains(null) || pools.contains(pool)).stream()
                        .filter(OverrideEffect::failsOver)
                        .map(effect -> "pool " + effect.pool() + " would fail over to a backup zone");
        return Stream.concat(emptied, failedOver).toList();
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

    /** Clears the overrides of {@code scopes}. The restore of a zone, and one that waits, may be repeated. */
    public CompletableFuture<Delivery> restore(List<Scope> scopes, Call call) throws Problem {
        Reason body = call.body(Reason.class);
        Origin origin = origin(call, body.reason());
        boolean waits = body.waitFor() != null;
        boolean required = !waits && scopes.getFirst().member() != null;
        refuseHarm(body.force(), waits, scopes, () -> without(scopes));
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.overrides().clear(scopes, required, origin, body.scope()));
        scopes.forEach(scope -> LOG.info("admin: {} is as configured, by {}", words(scope), origin));
        return delivery;
    }

    /** Returns traffic to the tiers of {@code pool} that wait for it. */
    public CompletableFuture<Delivery> failBack(String pool, Call call) throws Problem {
        Reason body = Reason.withoutWait(call);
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
