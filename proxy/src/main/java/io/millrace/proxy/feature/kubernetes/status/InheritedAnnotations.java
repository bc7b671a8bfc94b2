package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The annotations of {@code publish-service}, divided into those to copy, those to omit and the unknown ones. */
@NullMarked
final class InheritedAnnotations {

    /** On {@code publish-service}: the names of further annotations to copy, with commas. */
    private static final String TO_COPY = "millrace.io/copy-annotations";

    /** The copied annotations, as words {@code NAME=HASH}. All others belong to the cloud or the operator. */
    private static final String COPIED = "millrace.io/copied.v1";

    private static final int MAX_NAMED = 5;

    private final JsonNode published;
    private final List<String> skipped;
    private final Set<String> toCopy = new TreeSet<>();
    private final Set<String> unknown = new TreeSet<>();

    InheritedAnnotations(JsonNode published, List<String> skipped) {
        this.published = published;
        this.skipped = skipped;
        List<String> listed = List.of(published.path(TO_COPY).asString("").split("[,\\s]+", -1));
        for (String name : published.propertyNames()) {
            if (skipped.contains(name)) {
                continue;
            }
            if (listed.contains(name) || KnownAnnotations.isSafeToCopy(name)) {
                toCopy.add(name);
            } else if (!KnownAnnotations.isSafeToOmit(name)) {
                unknown.add(name);
            }
        }
    }

    /** Names the unknown ones, and what to do about them; null if there are none. */
    @Nullable
    String problem() {
        return unknown.isEmpty()
                ? null
                : "publish-service has unknown annotations: "
                        + unknown.stream().limit(MAX_NAMED).collect(Collectors.joining(", "))
                        + (unknown.size() > MAX_NAMED ? " and more" : "")
                        + " (list each in its annotation " + TO_COPY + " to copy it, or to omit it in"
                        + " kubernetes.gateway-services.skip-annotations;"
                        + " in the chart, gatewayServices.skipAnnotations)";
    }

    /**
     * Updates the annotations of a Gateway's Service. An earlier copy stays until the operator skips it or removes the
     * original, and also while an unknown annotation may have replaced the original.
     */
    void copyTo(ObjectNode annotations) {
        Map<String, String> words = new TreeMap<>();
        Stream.of(annotations.path(COPIED).asString("").split(" ", -1))
                .filter(word -> !word.isEmpty())
                .forEach(word -> words.put(word.split("=", -1)[0], word));
        for (String name : List.copyOf(words.keySet())) {
            if (skipped.contains(name) || (!published.has(name) && unknown.isEmpty())) {
                words.remove(name);
                annotations.remove(name);
            }
        }
        for (String name : toCopy) {
            String word = name + "=" + ObjectNames.hash(published.path(name).asString(""));
            // A value is copied again only when it changes, so that two controllers never take turns to overwrite it.
            if (!word.equals(words.put(name, word)) || !annotations.has(name)) {
                annotations.set(name, published.path(name));
            }
        }
        annotations.put(COPIED, words.values().stream().sorted().collect(Collectors.joining(" ")));
    }
}
