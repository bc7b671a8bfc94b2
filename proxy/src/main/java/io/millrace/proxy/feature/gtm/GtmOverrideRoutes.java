package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.TrafficOverride.Setting;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.OverrideReview;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.feature.gtm.GtmReporter.AddressPools;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The routes that force addresses, pin policies and fail back. They check a request and hand it to {@link GtmSteering}. */
@NullMarked
final class GtmOverrideRoutes {

    private static final String AUTO = "auto";
    private static final String REASON = "Reason for the log and events; may be missing";
    private static final String EXPIRES = "Clear the override after this time, such as 30m; never if missing";
    private static final String POLICY =
            "A policy's name, one of its sources, or its position from 1; all policies if missing";

    /** A request to force addresses online or offline. */
    record AddressChange(
            @JsonPropertyDescription("online or offline; auto clears the override") @Nullable
            String state,

            @JsonPropertyDescription(REASON) @Nullable String reason,
            @JsonPropertyDescription(EXPIRES) @Nullable String expires,

            @JsonPropertyDescription(Steering.FORCE) @Nullable
            Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    /** A request to pin policies. */
    record PolicyChange(
            @JsonPropertyDescription("default or backup; auto clears the pin") @Nullable
            String state,

            @JsonPropertyDescription(POLICY) @Nullable String policy,
            @JsonPropertyDescription(REASON) @Nullable String reason,
            @JsonPropertyDescription(EXPIRES) @Nullable String expires,

            @JsonPropertyDescription(Steering.FORCE) @Nullable
            Boolean force,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    /** A request to end a failover. */
    record PolicyFailback(
            @JsonPropertyDescription(POLICY) @Nullable String policy,
            @JsonPropertyDescription(REASON) @Nullable String reason,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope)
            implements Scoped {}

    private final NodeContext node;

    GtmOverrideRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.post(
                        "/gtm/pools/{pool}",
                        "Force all addresses of a pool online or offline, or clear that",
                        AddressChange.class,
                        AddressPools.class,
                        this::force),
                Route.post(
                        "/gtm/pools/{pool}/addresses/{address}",
                        "Force an address of one pool online or offline, or clear that",
                        AddressChange.class,
                        AddressPools.class,
                        this::force),
                Route.post(
                        "/gtm/addresses/{address}",
                        "Force an address online or offline in all pools, or clear that",
                        AddressChange.class,
                        AddressPools.class,
                        this::force),
                Route.post(
                        "/gtm/services/{service}",
                        "Pin policies to their default or backup pools, or clear the pin",
                        PolicyChange.class,
                        GtmServiceReport.class,
                        this::pin),
                Route.post(
                        "/gtm/services/{service}/failback",
                        "Switch waiting policies back to their default pools now",
                        PolicyFailback.class,
                        GtmServiceReport.class,
                        this::failBack));
    }

    private Answer force(Call call) throws Problem {
        AddressChange change = body(call, AddressChange.class);
        Setting setting = setting(change.state(), change.expires(), Setting.ONLINE, Setting.OFFLINE);
        Origin origin = Steering.origin(call, change.reason());
        Function<Object, Object> warnings = OverrideReview.before(node, new OverrideReview.Dns());
        String address = call.named("address");
        var target =
                new OverrideTarget.Addresses(call.named("pool"), address == null ? null : GtmLookup.address(address));
        CompletableFuture<Delivery> delivery;
        if (setting != null) {
            pools(target);
            delivery = steering(change).set(target, setting, origin, change.expires(), change.force());
        } else {
            if (!isOverridden(target)) {
                pools(target);
            }
            delivery = steering(change).clear(target, origin, change.force());
        }
        try {
            List<AddressPoolStatus> pools = pools(target);
            return Scoped.respond(
                    delivery,
                    warnings.apply(new AddressPools(
                            pools.size(), pools.stream().map(GtmReporter::pool).toList())));
        } catch (Problem removedByReload) {
            return Scoped.respond(delivery, new AddressPools(0, List.of()));
        }
    }

    /** The pools that a target concerns; at least one. */
    private List<AddressPoolStatus> pools(OverrideTarget.Addresses target) throws Problem {
        GtmLookup lookup = GtmRoutes.lookup(node);
        List<AddressPoolStatus> pools =
                target.pool() == null ? lookup.status().table().pools() : List.of(lookup.pool(target.pool()));
        return target.address() == null ? pools : GtmLookup.containing(target.address(), pools);
    }

    private Answer pin(Call call) throws Problem {
        PolicyChange change = body(call, PolicyChange.class);
        Setting setting = setting(change.state(), change.expires(), Setting.DEFAULT, Setting.BACKUP);
        Origin origin = Steering.origin(call, change.reason());
        Function<Object, Object> warnings = OverrideReview.before(node, new OverrideReview.Dns());
        String name = GtmLookup.dnsName(call.named("service"));
        CompletableFuture<Delivery> delivery;
        if (setting == null) {
            var literal = new OverrideTarget.Policies(name, change.policy());
            delivery = steering(change)
                    .clear(
                            isOverridden(literal) ? literal : policies(name, change.policy(), false),
                            origin,
                            change.force());
        } else {
            delivery = steering(change)
                    .set(
                            policies(name, change.policy(), setting == Setting.BACKUP),
                            setting,
                            origin,
                            change.expires(),
                            change.force());
        }
        return GtmRoutes.lookup(node).status().service(name) == null
                ? Scoped.respond(delivery, new GtmServiceReport(name, 0, 0, List.of()))
                : Scoped.respond(delivery, warnings.apply(GtmRoutes.serviceReport(node, call)));
    }

    private Answer failBack(Call call) throws Problem {
        PolicyFailback failback = body(call, PolicyFailback.class);
        CompletableFuture<Delivery> delivery = steering(failback)
                .failBack(
                        policies(call.named("service"), failback.policy(), false),
                        Steering.origin(call, failback.reason()));
        return Scoped.respond(delivery, GtmRoutes.serviceReport(node, call));
    }

    private OverrideTarget.Policies policies(String name, @Nullable String selector, boolean needsBackup)
            throws Problem {
        GtmService service = GtmRoutes.lookup(node).service(name);
        List<AccessPolicy> policies =
                selector == null ? service.policies() : List.of(GtmLookup.policy(service, selector));
        var target = new OverrideTarget.Policies(
                service.name(), selector == null ? null : policies.get(0).name());
        if (needsBackup
                && policies.stream().allMatch(policy -> policy.backupPools().isEmpty())) {
            throw new Problem(HttpResponseStatus.CONFLICT, target + " has no backup pools");
        }
        return target;
    }

    /** An override outlives a reload that removes its target, and must still be clearable. */
    private boolean isOverridden(OverrideTarget target) throws Problem {
        return GtmRoutes.lookup(node).status().table().conditions().overrides().containsKey(target);
    }

    /** Returns null for {@code auto}. */
    private static @Nullable Setting setting(
            @Nullable String state, @Nullable String expires, Setting one, Setting other) throws Problem {
        for (Setting setting : List.of(one, other)) {
            if (setting.name().equalsIgnoreCase(state)) {
                return setting;
            }
        }
        if (!AUTO.equalsIgnoreCase(state)) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST, "state (expected: " + one + ", " + other + " or " + AUTO + ")");
        }
        if (expires != null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "expires (expected: none when an override is cleared)");
        }
        return null;
    }

    private static <T> T body(Call call, Class<T> type) throws Problem {
        T body = call.body(type);
        if (body == null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "the request body is null (expected: a JSON object)");
        }
        return body;
    }

    private GtmSteering steering(Scoped body) throws Problem {
        return new GtmSteering(
                GtmRoutes.active(node).manager(), node.part(NodeGtm.class).decisions(), body.scope());
    }
}
