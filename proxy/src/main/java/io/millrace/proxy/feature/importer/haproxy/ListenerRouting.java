package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.IdentityHeaders;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.StricterPaths;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes a listener's protocol, access list and routes. */
@NullMarked
final class ListenerRouting {

    /** Policies that local responses do without. */
    private static final List<String> FOR_POOLS = List.of("request-headers", "compression", "cache", "buffering");

    private final HaproxyModel model;
    private final BindContext bind;
    private final PoolTranslator pools;
    private final Directive header;
    private final Mapping keys = new Mapping();
    private final RuleState start = new RuleState();

    ListenerRouting(HaproxyModel model, BindContext bind, PoolTranslator pools) {
        this.model = model;
        this.bind = bind;
        this.pools = pools;
        this.header = bind.frontend().header();
    }

    /** Whether a listener or route does more than redirect or refuse, so that a limit has something to protect. */
    static boolean serves(Mapping keys) {
        if (keys.has("auth")) {
            return true;
        }
        return keys.get("routes") instanceof List<?> routes
                ? routes.stream().anyMatch(route -> serves((Mapping) route))
                : !keys.has("redirect") && !new DraftRoute(List.of(), keys).refuses();
    }

    Mapping write() {
        keys.put("protocol", bind.http() ? bind.scheme() : bind.tls() ? "tls" : "tcp");
        List<ProxyRule> connection = RuleOrder.connection(bind.frontend());
        List<ProxyRule> rules = new RuleOrder(model).frontend(bind.frontend(), bind.http());
        new ConnectionLimits(model, bind).write(Condition.union(connection, rules), keys, start);
        RuleWalker walker = new RuleWalker(model, bind, pools);
        // The access list does the rejecting, but these rules also set variables and start counters.
        List<ProxyRule> admitted = Condition.union(
                connection.stream().filter(rule -> !rule.denies()).toList(), rules);
        if (bind.http()) {
            admit(connection);
            writeHttp(walker.routes(admitted, start.copy()));
        } else {
            writeTcp(walker.routes(Condition.union(connection, rules), start.copy()), connection, admitted);
        }
        return keys;
    }

    /** Turns the rules for new connections into the access list. */
    private void admit(List<ProxyRule> rules) {
        RuleState accepted = start.copy();
        accepted.action = Mapping.of("accepted", true);
        BindContext beforeHttp =
                new BindContext(bind.frontend(), false, bind.tls(), bind.port(), bind.verified(), bind.addressless());
        List<DraftRoute> routes = new RuleWalker(model, beforeHttp, pools).routes(rules, accepted);
        if (SourceBlocks.decide(routes)) {
            keys.put("access", SourceBlocks.access(routes));
        } else {
            rules.forEach(
                    rule -> model.out().refusedGuard(rule.line(), "access can only test addresses; write it by hand"));
        }
    }

    private void writeTcp(List<DraftRoute> all, List<ProxyRule> connection, List<ProxyRule> rules) {
        List<Mapping> served = all.stream()
                .map(DraftRoute::body)
                .filter(body -> !body.isEmpty())
                .distinct()
                .toList();
        ProxySection frontend = bind.frontend();
        boolean onlyTls = frontend.has("tcp-request content reject") && frontend.mentions("req.ssl_(hello_type|ver)");
        if (served.size() <= 1 && SourceBlocks.decide(all) && !onlyTls) {
            served.forEach(body -> keys.put("access", SourceBlocks.access(all)).putAll(body));
        } else if (bind.tls() || onlyTls || !SourceBlocks.decide(all)) {
            if (!bind.tls()) {
                keys.put("protocol", "tls-passthrough");
                model.out().differs(header, "clients that do not start with a TLS ClientHello are closed");
            }
            admit(connection);
            writeRoutes(withoutRejections(new RuleWalker(model, bind, pools).routes(rules, start.copy())));
        } else {
            model.out().refusedGuard(header, "a tcp listener has one pool; give each backend its own address or port");
            keys.putAll(served.get(0));
        }
    }

    /** A connection that no route matches is closed, so later routes must leave out what an earlier rule rejects. */
    private List<DraftRoute> withoutRejections(List<DraftRoute> all) {
        List<DraftRoute> routes = new ArrayList<>();
        List<List<Criterion>> rejected = new ArrayList<>();
        for (DraftRoute route : all) {
            if (route.rejects()) {
                rejected.add(route.match());
                continue;
            }
            model.guard(header, () -> {
                List<List<Criterion>> overlapping = rejected.stream()
                        .filter(match -> !RequestSet.areDisjoint(match, route.match()))
                        .toList();
                for (List<Criterion> exceptions :
                        new Condition(overlapping).negate().alternatives()) {
                    RequestSet left = new RequestSet(route.match(), List.of()).andAll(exceptions);
                    if (left != null && !MatchWriter.fits(left.written())) {
                        throw new Untranslatable("routes cannot express what its rules reject; write them by hand");
                    } else if (left != null) {
                        routes.add(new DraftRoute(left.written(), route.body()));
                    }
                }
            });
        }
        return routes.stream().distinct().toList();
    }

    private void writeHttp(List<DraftRoute> routes) {
        if (routes.stream().flatMap(route -> route.match().stream()).anyMatch(one -> one.subject() == Subject.PATH)
                || routes.stream()
                        .anyMatch(route -> Stream.of("rewrite", "fastcgi").anyMatch(route.body()::has))) {
            keys.put("path-form", "raw");
            if (routes.stream()
                    .anyMatch(route ->
                            route.refuses() || Stream.of("auth", "rewrite").anyMatch(route.body()::has))) {
                model.out().alwaysDiffers(header);
            }
        }
        NamedCache.write(routes);
        // The listener's auth would run before a route's limit, which would then not count wrong passwords.
        if (routes.stream()
                .noneMatch(
                        route -> route.body().has("rate-limit") || route.body().has("concurrency-limit"))) {
            moveToListener("auth", routes);
        }
        moveToListener("response-headers", routes);
        FOR_POOLS.forEach(key -> moveToListener(
                key, routes.stream().filter(route -> route.body().has("pool")).toList()));
        writeRoutes(routes);
        IdentityHeaders.keepOnOtherRoutes(keys, header, model.out());
        StricterPaths.note(keys, header, model.out());
    }

    private void moveToListener(String key, List<DraftRoute> routes) {
        Object shared = routes.size() < 2 ? null : routes.get(0).body().get(key);
        if (shared != null
                && routes.stream().allMatch(route -> shared.equals(route.body().get(key)))) {
            keys.put(key, shared);
            routes.forEach(route -> route.body().put(key, null));
        }
    }

    private void writeRoutes(List<DraftRoute> routes) {
        // A listener's timeouts and error pages are not those of a route.
        if (routes.size() == 1
                && routes.get(0).match().isEmpty()
                && !routes.get(0).body().has("timeouts")
                && !routes.get(0).body().has("error-pages")) {
            keys.putAll(routes.get(0).body());
        } else if (!routes.isEmpty()) {
            keys.put("route-order", DraftRoute.needOrder(routes) ? "file" : null);
            keys.put(
                    "routes",
                    routes.stream()
                            .map(route -> Mapping.of(
                                            "match", route.match().isEmpty() ? null : MatchWriter.write(route.match()))
                                    .putAll(route.body()))
                            .toList());
        }
    }
}
