package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The key {@code include}, and what a configuration with it may leave out. */
@NullMarked
public final class IncludeSpec {
    public static final Key<List<Located<String>>> KEY = Key.optional(
            "include",
            ListType.of(
                    "files",
                    Scalars.text(
                                    "a file path or a pattern such as sites/*.yaml",
                                    4096,
                                    "[^\\x00-\\x1f\\x7f]+",
                                    text -> text)
                            .expanding(Variables.Scope.START),
                    0,
                    1000),
            "none",
            "More files with listeners and pools, relative to this file. A pattern's files are read in name order");

    private IncludeSpec() {}

    /** The keys that a listener cannot have beside {@code routes}. */
    public static List<String> actionNames() {
        return PolicySpec.actionKeys().stream().map(Key::name).toList();
    }

    /** Explains the errors of a file that only adds routes or pools, and was read without its main file. */
    static void hintAtMainFile(Values root, Reading reading) {
        boolean onlyAdds = root.says(ConfigSpec.LISTENERS)
                ? CrossChecks.present(root.items(ConfigSpec.LISTENERS)).stream()
                        .map(Located::value)
                        .anyMatch(listener -> listener.says(ListenerSpec.NAME)
                                && !listener.says(ListenerSpec.BIND)
                                && !listener.says(ListenerSpec.PROTOCOL))
                : root.says(ConfigSpec.POOLS);
        if (onlyAdds
                && ConfigSpec.ROOT.keys().stream()
                        .filter(root::says)
                        .allMatch(List.of(ConfigSpec.LISTENERS, ConfigSpec.POOLS)::contains)) {
            reading.refuseFile("looks like an included file (expected: the main file, whose include names this one)");
        }
    }

    /** A listener may have no routes before the first site is added, and after the last is removed. */
    static Values allowingNoRoutes(Values root, Reading reading) {
        if (!root.says(KEY) || root.of(ConfigSpec.LISTENERS) == null) {
            return root;
        }
        List<Located<Values>> listeners = new ArrayList<>();
        for (Located<Values> listener : root.items(ConfigSpec.LISTENERS)) {
            Values values = listener.value();
            if (values != null && lacksRoutes(values)) {
                reading.warn(listener.spot(), "no file adds routes to this listener, so it serves nothing");
                values = values.with(ListenerSpec.ROUTES, new Located<>(List.of(), listener.spot()));
            }
            listeners.add(new Located<>(values, listener.spot()));
        }
        return root.with(
                ConfigSpec.LISTENERS,
                new Located<>(listeners, root.located(ConfigSpec.LISTENERS).spot()));
    }

    static boolean lacksRoutes(Values listener) {
        return listener.of(ListenerSpec.PROTOCOL) != null
                && !listener.of(ListenerSpec.PROTOCOL).hasOnePool()
                && !listener.says(ListenerSpec.ROUTES)
                && PolicySpec.actionKeys().stream().noneMatch(listener::says);
    }
}
