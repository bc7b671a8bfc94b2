package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.OutputRoutes;
import io.millrace.proxy.feature.importer.nginx.RequestCheck.Subject;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Place;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The routes of one listener. It drops those that change nothing, and moves what they share to the listener. */
@NullMarked
final class RouteList {

    private record Entry(MatchedRequests requests, Mapping route) {}

    /** How many routes apart two are compared, which keeps huge servers quick. */
    private static final int MAX_DISTANCE = 200;

    private final WorkLimit limit;
    private final List<Entry> entries = new ArrayList<>();

    RouteList(WorkLimit limit) {
        this.limit = limit;
    }

    /** Adds the routes of one server. */
    void add(Place first) {
        List<Entry> own = new ArrayList<>();
        for (Place place = first; place != null; place = place.next) {
            Entry entry = new Entry(place.requests, place.route == null ? RouteWriter.refusal() : place.route);
            limit.spend(Math.min(own.size(), MAX_DISTANCE));
            if (own.subList(Math.max(0, own.size() - MAX_DISTANCE), own.size()).stream()
                    .noneMatch(earlier -> earlier.requests().covers(entry.requests()))) {
                own.add(entry);
            }
        }
        for (int i = own.size() - 2; i >= 0; i--) {
            if (isRedundant(own.get(i), own.subList(i + 1, Math.min(own.size(), i + MAX_DISTANCE)))) {
                own.remove(i);
            }
        }
        entries.addAll(own);
    }

    /** Whether the routes after this one would do the same with its requests. */
    private static boolean isRedundant(Entry entry, List<Entry> later) {
        for (Entry other : later) {
            if (entry.requests().excludes(other.requests())) {
                continue;
            }
            boolean usesPrefix = entry.route().get("rewrite") instanceof Mapping rewrite && rewrite.has("prefix");
            if (!entry.route().equals(other.route())
                    || (usesPrefix
                            && !entry.requests()
                                    .patterns(Subject.PATH)
                                    .equals(other.requests().patterns(Subject.PATH)))) {
                return false;
            }
            if (other.requests().covers(entry.requests())) {
                other.route().putAll(entry.route());
                return true;
            }
        }
        return false;
    }

    /** Paths in which one of {@code deniedInPaths} is found get 403. */
    void writeTo(Mapping listener, Set<String> deniedInPaths) {
        boolean usesPath = !deniedInPaths.isEmpty()
                || entries.stream()
                        .anyMatch(entry -> entry.route().has("static")
                                || entry.route().has("fastcgi")
                                || (entry.route().get("cache") instanceof Mapping cache && cache.has("bypass"))
                                || (entry.route().get("redirect") instanceof Mapping redirect && redirect.has("regex"))
                                || (entry.route().get("rewrite") instanceof Mapping rewrite
                                        && (rewrite.has("prefix") || rewrite.has("regex")))
                                || Stream.concat(entry.requests().must().stream(), entry.requests().mustNot().stream())
                                        .anyMatch(check -> check.subject() == Subject.PATH));
        // Only file order refuses a method in lower case, as nginx does.
        listener.put("route-order", "file").put("path-form", usesPath ? "decoded" : null);
        share(listener, "max-body", route -> route.has("max-body"));
        share(listener, "compression", route -> !route.has("redirect") && !route.has("respond"));
        share(listener, "buffering", OutputRoutes::forwards);
        shareIfEqual(listener, "request-headers", OutputRoutes::forwards);
        shareIfEqual(listener, "error-pages", NginxErrorPages::canShowOn);
        shareResponseHeaders(listener);
        List<Mapping> routes = new ArrayList<>();
        routes.add(Mapping.of("match", Mapping.of("method", "TRACE")).putAll(RouteWriter.responding(405)));
        if (!deniedInPaths.isEmpty()) {
            routes.add(Mapping.of("match", Mapping.of("path-regex", Mapping.oneOrList(deniedInPaths)))
                    .putAll(RouteWriter.responding(403)));
        }
        // These requests must not use up a limit that some locations share through the listener.
        Stream.of("rate-limit", "concurrency-limit")
                .filter(listener::has)
                .forEach(key -> routes.forEach(route -> route.put(key, "off")));
        entries.forEach(entry ->
                routes.add(Mapping.of("match", entry.requests().toMatch()).putAll(entry.route())));
        listener.put("routes", routes);
    }

    /** Moves the most common value of a key that a route's own value replaces. */
    private void share(Mapping listener, String key, Predicate<Mapping> applies) {
        Map<Object, Integer> uses = new LinkedHashMap<>();
        routes().filter(applies)
                .forEach(route -> uses.merge(Objects.requireNonNullElse(route.get(key), "off"), 1, Integer::sum));
        Object common = uses.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse("off");
        listener.put(key, common.equals("off") ? null : common);
        routes().forEach(route -> {
            Object own = Objects.requireNonNullElse(route.get(key), "off");
            route.put(key, !applies.test(route) || own.equals(common) ? null : own);
        });
    }

    private void shareIfEqual(Mapping listener, String key, Predicate<Mapping> applies) {
        List<Object> values = routes().filter(applies)
                .map(route -> Objects.requireNonNullElse(route.get(key), ""))
                .distinct()
                .toList();
        if (values.size() == 1 && !values.get(0).equals("")) {
            listener.put(key, values.get(0));
            routes().forEach(route -> route.put(key, null));
        }
    }

    /** Moves the edits that all routes start with, since the listener's run first. */
    private void shareResponseHeaders(Mapping listener) {
        String key = "response-headers";
        List<Object> all = new ArrayList<>();
        if (routes().anyMatch(OutputRoutes::forwards)
                && routes().filter(OutputRoutes::forwards)
                        .allMatch(route -> edits(route).indexOf(ResponseEdits.hidingServer()) == 0)) {
            all.add(ResponseEdits.hidingServer());
            routes().filter(OutputRoutes::forwards)
                    .forEach(route ->
                            route.put(key, edits(route).subList(1, edits(route).size())));
        }
        List<?> first = edits(entries.get(0).route());
        int common = 0;
        while (common < first.size() && startAlike(first.subList(0, common + 1))) {
            common++;
        }
        int shared = common;
        all.addAll(first.subList(0, shared));
        listener.put(key, all.isEmpty() ? null : Mapping.oneOrList(all));
        routes().forEach(route -> {
            List<?> own = edits(route);
            route.put(key, own.size() == shared ? null : Mapping.oneOrList(own.subList(shared, own.size())));
        });
    }

    private boolean startAlike(List<?> start) {
        return routes().map(RouteList::edits)
                .allMatch(own -> own.size() >= start.size()
                        && own.subList(0, start.size()).equals(start));
    }

    private static List<?> edits(Mapping route) {
        Object edits = route.get("response-headers");
        return edits instanceof List<?> list ? list : edits == null ? List.of() : List.of(edits);
    }

    /** Whether Millrace refuses ambiguous paths for these routes. */
    boolean protectsPaths() {
        return entries.size() > 1 && routes().anyMatch(OutputRoutes::isProtected);
    }

    Stream<Mapping> routes() {
        return entries.stream().map(Entry::route);
    }
}
