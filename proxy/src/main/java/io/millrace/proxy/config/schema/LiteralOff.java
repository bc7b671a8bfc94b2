package io.millrace.proxy.config.schema;

import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** Warns of {@code off} or {@code none} where it looks like a switch but is read as a name. */
@NullMarked
final class LiteralOff {

    private static final Set<String> KEYS = Set.of(
            "alpn",
            "consul",
            "cookie",
            "copy-headers",
            "domain",
            "edits-headers",
            "external-names",
            "host",
            "index",
            "interface",
            "kubernetes",
            "plugin",
            "realm",
            "remove",
            "search",
            "server-name",
            "skip-annotations",
            "srv",
            "to",
            "zone");

    private LiteralOff() {}

    /** Quotes mark the word as a name that is meant. */
    static void warn(Key<?> key, Node value, String path, Reading reading) {
        if (KEYS.contains(key.name())
                && !path.endsWith("fastcgi.index")
                && value instanceof ScalarNode word
                && word.isPlain()
                && !word.getValue().contains(".")
                && Section.isOff(word)) {
            reading.warn(
                    Spot.of(word, path),
                    Refused.quoted(word.getValue()) + " is read as a name here and switches nothing off;"
                            + " leave the key or its section out, or quote the name if it is meant");
        }
    }
}
