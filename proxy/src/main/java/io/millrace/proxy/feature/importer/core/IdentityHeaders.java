package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.LoginHeadersConfig;
import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The request headers that a listener fills from a login. Millrace removes a client's own on every route, and HAProxy and
 * nginx only where they write it.
 */
@NullMarked
public final class IdentityHeaders {

    private static final String EDITS = "request-headers";
    private static final List<String> READERS = List.of("match", "rate-limit", "concurrency-limit", "cache");

    private IdentityHeaders() {}

    /** Lets the other routes of a finished listener pass these headers on, as the source does. */
    public static void keepOnOtherRoutes(Mapping listener, Directive line, Translation out) {
        for (String name : filled(listener)) {
            // A denial could no longer see the header, so no route may pass it on.
            if (listener.withParts("routes")
                    .anyMatch(part -> READERS.stream().anyMatch(key -> mentions(part.get(key), name)))) {
                out.needsAction(
                        line,
                        name + " comes from a login, so no condition, limit or backend sees a client's own;"
                                + " check the routes that test it");
            } else if (!handles(listener, name)) {
                listener.withParts("routes")
                        .filter(route -> OutputRoutes.forwards(route) && !handles(route, name))
                        .forEach(route -> passOn(route, name, line, out));
            }
        }
    }

    private static void passOn(Mapping route, String name, Directive line, Translation out) {
        Mapping first = Mapping.of("set", Mapping.of(name, ProxyReports.asSent(name)));
        route.put(
                EDITS,
                Mapping.oneOrList(Stream.concat(Stream.of(first), Mapping.items(route.get(EDITS)))
                        .toList()));
        out.needsAction(
                line,
                "some routes fill " + name + " from a login, and others still pass on a client's own; if their"
                        + " backends trust it, delete it from their request-headers");
    }

    private static Set<String> filled(Mapping listener) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        listener.withParts("routes").forEach(part -> {
            if (part.get("auth") instanceof Mapping auth && auth.get("forward") instanceof Mapping forward) {
                Mapping.items(forward.get("copy-headers")).forEach(name -> names.add(String.valueOf(name)));
            }
            Mapping.items(part.get(EDITS))
                    .flatMap(step -> ((Mapping) step).entries().values().stream())
                    .filter(Mapping.class::isInstance)
                    .flatMap(values -> ((Mapping) values).entries().entrySet().stream())
                    .filter(header -> String.valueOf(header.getValue()).matches(".*%\\{(user|client_name)}.*"))
                    .map(Map.Entry::getKey)
                    .forEach(names::add);
        });
        names.removeIf(name ->
                LoginHeadersConfig.isCredential(name) || HeaderName.of(name).kind() != FieldName.OTHER);
        return names;
    }

    private static boolean handles(Mapping part, String name) {
        return mentions(part.get(EDITS), name) || mentions(part.get("auth"), name);
    }

    /** Whether the name is a key or a value anywhere in this value. */
    private static boolean mentions(@Nullable Object value, String name) {
        if (value instanceof Mapping mapping) {
            return mentions(mapping.entries().keySet(), name)
                    || mentions(mapping.entries().values(), name);
        }
        return value instanceof Collection<?> items
                ? items.stream().anyMatch(item -> mentions(item, name))
                : value instanceof String text && text.equalsIgnoreCase(name);
    }
}
