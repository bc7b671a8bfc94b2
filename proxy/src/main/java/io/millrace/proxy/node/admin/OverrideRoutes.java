package io.millrace.proxy.node.admin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.LargeJson;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.admin.Steering.Change;
import io.millrace.proxy.control.admin.Steering.Reason;
import io.millrace.proxy.control.admin.Waits.Deadline;
import io.millrace.proxy.control.admin.Waits.Step;
import io.millrace.proxy.control.decision.PoolOverrides;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.PoolReport.ZoneReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.Pacer;
import io.millrace.proxy.node.admin.OverrideResponses.Made;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The routes that show and override endpoints and zones, in one pool or in all. Threading: an admin work thread. */
@NullMarked
public final class OverrideRoutes {

    /** The zones of one name, with the pools that they belong to. */
    public record ZoneInPools(List<ZoneInPool> pools) {}

    /** A zone of a pool. */
    public record ZoneInPool(String pool, ZoneReport zone) {}

    /** The endpoints with one address, with the pools that they belong to. */
    public record EndpointInPools(
            @JsonPropertyDescription("Includes pools from which it was removed lately")
            List<EndpointInPool> pools) {}

    /** An endpoint of a pool. */
    public record EndpointInPool(String pool, EndpointReport endpoint) {}

    private final NodeContext node;
    private final Reporter reporter;
    private final Steering steering;
    private final OverrideResponses responses;
    private final OverrideWaits waits;

    OverrideRoutes(NodeContext node, Reporter reporter, Steering steering, ExpectedNodes expected) {
        this.node = node;
        this.reporter = reporter;
        this.steering = steering;
        this.responses = new OverrideResponses(node);
        this.waits = new OverrideWaits(node, steering, expected);
    }

    /** {@code routes} is asked only when a request comes, so the API's document needs no node. */
    static List<Route> of(Supplier<OverrideRoutes> routes) {
        return Stream.of(
                        of(
                                routes,
                                "/pools/{pool}/endpoints/{endpoint}",
                                "an endpoint of one pool",
                                EndpointReport.class),
                        of(routes, "/endpoints/{endpoint}", "an endpoint in all pools", EndpointInPools.class),
                        of(routes, "/pools/{pool}/zones/{zone}", "a zone of one pool", ZoneReport.class),
                        of(routes, "/zones/{zone}", "a zone in all pools", ZoneInPools.class))
                .flatMap(List::stream)
                .toList();
    }

    private static List<Route> of(Supplier<OverrideRoutes> routes, String path, String target, Class<?> report) {
        String settings = path.endsWith("{zone}") ? "the state" : "the state or weight";
        String rest = report == ZoneInPools.class ? "; those of single pools stay" : "";
        return List.of(
                Route.get(path, "Show " + target, report, call -> routes.get().show(call)),
                Route.post(
                        path,
                        "Override " + settings + " of " + target,
                        Change.class,
                        report,
                        call -> routes.get().change(call)),
                Route.post(
                        path + "/restore",
                        "Clear the override of " + target + rest,
                        Reason.class,
                        report,
                        call -> routes.get().restore(call)));
    }

    private static EndpointFilter target(Call call) {
        return new EndpointFilter(call.named("pool"), call.named("zone"), call.named("endpoint"));
    }

    private Answer show(Call call) throws Problem {
        EndpointFilter target = target(call);
        Pacer pacer = new Pacer(node.workers());
        Object report = report(target, scopes(target, true), pacer);
        if (report instanceof EndpointReport endpoint && endpoint.removed() != null && endpoint.inFlight() == 0) {
            throw missing(target);
        }
        return target.pool() == null ? LargeJson.of(report, pacer) : Answer.json(report);
    }

    private Answer change(Call call) throws Problem {
        EndpointFilter target = target(call);
        List<Scope> scopes = scopes(target, false);
        Change body = steering.validChange(scopes, call);
        Deadline deadline = Deadline.of(body.waitFor());
        boolean opens = body.state() == AdminState.READY || (body.weight() != null && body.weight() > 0);
        List<String> warnings = deadline != null && body.state() == AdminState.DRAINING ? sticky(target) : List.of();
        Step<Made> change = () -> responses.make(
                target, opens, warnings, () -> steering.change(scopes, call), () -> report(target, scopes, () -> {}));
        return deadline == null ? change.run().answer() : waits.close(target, body, deadline, change);
    }

    private List<String> sticky(EndpointFilter target) {
        return target.pools(node.active()).stream()
                .filter(pool -> pool.config().affinity() != null)
                .map(pool -> "sticky clients of pool " + pool.name()
                        + " can still come; use maintain before you stop a server")
                .toList();
    }

    private Answer restore(Call call) throws Problem {
        EndpointFilter target = target(call);
        List<Scope> known = scopes(target, true);
        List<Scope> shown = scopes(target, false);
        Reason body = call.body(Reason.class);
        Steering.origin(call, body.reason());
        Deadline deadline = Deadline.of(body.waitFor());
        Step<Made> clear = () -> responses.make(
                target, true, List.of(), () -> steering.restore(known, call), () -> report(target, shown, () -> {}));
        return deadline == null ? clear.run().answer() : waits.restore(target, known, body, deadline, clear);
    }

    /**
     * What the target stands for. An endpoint that has left its pool counts while it has requests in flight or an
     * override, and for some time after that.
     *
     * @param withIdle whether such an endpoint counts even if it is idle and other pools have its address
     */
    private List<Scope> scopes(EndpointFilter target, boolean withIdle) throws Problem {
        InForce active = node.active();
        if (target.zone() != null) {
            if (poolsWithZone(target, active).isEmpty()) {
                throw missing(target);
            }
            return target.scopes(active);
        }
        List<Scope> present = target.scopes(active);
        Map<Scope, Scope> byTarget = new LinkedHashMap<>();
        present.forEach(scope -> byTarget.putIfAbsent(scope.target(), scope));
        Stream.concat(
                        target.departed(active).map(each -> Scope.ofMember(each.pool(), each.nameInPool())),
                        overrides(target).map(AdminOverride::scope))
                .filter(scope -> withIdle
                        || present.isEmpty()
                        || target.inPool(scope.pool()).inFlight(active) > 0)
                .forEach(scope -> byTarget.putIfAbsent(scope.target(), scope));
        if (byTarget.isEmpty()) {
            throw missing(target);
        }
        return List.copyOf(byTarget.values());
    }

    private Stream<AdminOverride> overrides(EndpointFilter endpoint) {
        return node.decisions().overrides().active().stream()
                .map(PoolOverrides.Active::override)
                .filter(each -> each.scope().member() != null
                        && endpoint.matches(each.scope().pool(), each.scope().member()));
    }

    private static Set<String> poolsWithZone(EndpointFilter target, InForce active) {
        return active.pools().stream()
                .filter(pool -> target.hasPool(pool.name()))
                .filter(pool -> pool.config().zones().stream()
                        .anyMatch(zone -> zone.name().equals(target.zone())))
                .map(Pool::name)
                .collect(Collectors.toSet());
    }

    private Problem missing(EndpointFilter target) {
        List<String> addresses = target.addressesOfHostName(node.active());
        if (!addresses.isEmpty()) {
            return new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    target.address() + " is a host name (expected: an address; it has " + Words.list(addresses) + ")");
        }
        boolean noPool =
                target.pool() != null && node.active().pools().stream().noneMatch(pool -> target.hasPool(pool.name()));
        String what = noPool ? "pool" : target.zone() == null ? "endpoint" : "zone";
        return new Problem(HttpResponseStatus.NOT_FOUND, "no such " + what);
    }

    private Object report(EndpointFilter target, List<Scope> scopes, Runnable pace) throws Problem {
        if (target.zone() == null) {
            List<EndpointInPool> endpoints = endpoints(target, scopes, pace);
            return target.pool() == null
                    ? new EndpointInPools(endpoints)
                    : endpoints.getFirst().endpoint();
        }
        List<ZoneInPool> zones = pools(poolsWithZone(target, node.active()), pace).stream()
                .flatMap(pool -> pool.zones().stream()
                        .filter(zone -> zone.name().equals(target.zone()))
                        .map(zone -> new ZoneInPool(pool.name(), zone)))
                .toList();
        if (zones.isEmpty()) {
            throw missing(target);
        }
        return target.pool() == null ? new ZoneInPools(zones) : zones.getFirst().zone();
    }

    private List<PoolReport> pools(Collection<String> names, Runnable pace) {
        return reporter.pools(pool -> names.contains(pool.name()), pace);
    }

    private List<EndpointInPool> endpoints(EndpointFilter target, List<Scope> scopes, Runnable pace) {
        Map<String, Scope> absent = new LinkedHashMap<>();
        scopes.forEach(scope -> absent.put(scope.pool(), scope));
        List<EndpointInPool> found = new ArrayList<>();
        for (PoolReport pool : pools(absent.keySet(), pace)) {
            pool.zones().stream()
                    .flatMap(zone -> zone.endpoints().stream())
                    .filter(endpoint -> endpoint.name().equals(target.address()))
                    .forEach(endpoint -> found.add(new EndpointInPool(pool.name(), endpoint)));
        }
        found.forEach(each -> absent.remove(each.pool()));
        absent.forEach((pool, scope) -> found.add(new EndpointInPool(pool, removed(target.inPool(pool), scope))));
        return found;
    }

    private EndpointReport removed(EndpointFilter endpoint, Scope scope) {
        AdminState state = overrides(endpoint)
                .map(AdminOverride::state)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(AdminState.READY);
        String zone = scope.member().substring(0, scope.member().indexOf('/'));
        return EndpointReport.ofRemoved(endpoint.address(), zone, state, (int) endpoint.inFlight(node.active()));
    }
}
