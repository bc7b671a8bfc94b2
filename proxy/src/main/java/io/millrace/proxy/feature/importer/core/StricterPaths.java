package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports the spellings of a path that the source forwards and Millrace refuses. No key turns that off. */
@NullMarked
public final class StricterPaths {

    private StricterPaths() {}

    /** For a finished HTTP listener. */
    public static void note(Mapping listener, Directive line, Translation out) {
        if (listener.withParts("routes").noneMatch(route -> testsPath(route.get("match")))
                || listener.withParts("routes").noneMatch(route -> route.has("pool") || route.has("static"))) {
            return;
        }
        out.differs(line, "a path with .. gets 400 unless every reading of it leads to the same pool");
        if (listener.withParts("routes")
                .anyMatch(route -> OutputRoutes.isProtected(route) && testsPath(route.get("match")))) {
            out.differs(
                    line,
                    "a guard also covers its path in another case, and with or without a final slash;"
                            + " give such a path its own route if it is open");
        }
    }

    private static boolean testsPath(@Nullable Object match) {
        return match instanceof Mapping keys
                && (keys.entries().keySet().stream().anyMatch(key -> key.startsWith("path"))
                        || Mapping.items(keys.get("not")).anyMatch(StricterPaths::testsPath));
    }
}
