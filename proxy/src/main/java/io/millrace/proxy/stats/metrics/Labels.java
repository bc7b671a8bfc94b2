package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Labels in the order of their names, each encoded as {@code name="value",} for the Prometheus text format. */
@NullMarked
final class Labels {
    static final Labels NONE = of(Tags.empty());

    private final String[] names;
    private final byte[][] encoded;

    private Labels(List<Tag> tags) {
        names = new String[tags.size()];
        encoded = new byte[tags.size()][];
        for (int i = 0; i < names.length; i++) {
            names[i] = tags.get(i).getKey();
            encoded[i] = encode(names[i], tags.get(i).getValue());
        }
    }

    static Labels of(Iterable<Tag> tags) {
        List<Tag> sorted = new ArrayList<>();
        Tags.of(tags).forEach(sorted::add);
        return new Labels(sorted);
    }

    static byte[] encode(String name, String value) {
        String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
        return (name + "=\"" + escaped + "\",").getBytes(StandardCharsets.UTF_8);
    }

    /** Writes these labels and {@code others} in the order of their names. */
    void writeMerged(Labels others, TextBlock out) {
        int own = 0;
        int other = 0;
        while (own < names.length || other < others.names.length) {
            boolean ownFirst = other == others.names.length
                    || (own < names.length && names[own].compareTo(others.names[other]) < 0);
            out.add(ownFirst ? encoded[own++] : others.encoded[other++]);
        }
    }
}
