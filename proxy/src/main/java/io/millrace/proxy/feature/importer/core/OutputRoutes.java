package io.millrace.proxy.feature.importer.core;

import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Tests of a route in the generated file. */
@NullMarked
public final class OutputRoutes {

    private OutputRoutes() {}

    /** Whether its requests can reach a pool. */
    public static boolean forwards(Mapping route) {
        return route.has("pool") || (route.get("static") instanceof Mapping files && files.has("else"));
    }

    /** Whether it has a guard or refuses. */
    public static boolean isProtected(Mapping route) {
        return Stream.of("access", "auth", "rate-limit", "concurrency-limit").anyMatch(route::has)
                || (route.get("respond") instanceof Mapping respond
                        && respond.get("status") instanceof Integer status
                        && status >= 400);
    }
}
