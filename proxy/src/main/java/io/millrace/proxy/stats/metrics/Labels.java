package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Labels in the order of their names, each encoded as {@code name="value",} for the Prometheus text format. */
@NullMarked
final class Labels {
    static final Labels NONE = of(Tags.empty());

    private final String[] names;
    private final byte[] text;

    /** Where each label ends in {@link #text}. */
    private final int[] ends;

    private Labels(String[] names, byte[] text, int[] ends) {
        this.names = names;
        this.text = text;
        this.ends = ends;
    }

    static Labels of(Iterable<Tag> tags) {
        return of(tags, null);
    }

    /** @param neighbour whose names are shared if they are equal, because a table has thousands of similar rows */
    static Labels of(Iterable<Tag> tags, @Nullable Labels neighbour) {
        List<Tag> sorted = new ArrayList<>();
        Tags.of(tags).forEach(sorted::add);
        String[] names = new String[sorted.size()];
        int[] ends = new int[names.length];
        TextBlock text = new TextBlock();
        for (int i = 0; i < names.length; i++) {
            names[i] = sorted.get(i).getKey();
            text.add(encode(names[i], sorted.get(i).getValue()));
            ends[i] = text.length();
        }
        return new Labels(
                neighbour != null && Arrays.equals(names, neighbour.names) ? neighbour.names : names,
                text.take(),
                ends);
    }

    int length() {
        return text.length;
    }

    static byte[] encode(String name, String value) {
        String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
        return (name + "=\"" + escaped + "\",").getBytes(StandardCharsets.UTF_8);
    }

    /** Writes these labels and {@code others} in the order of their names. */
    void writeMerged(Labels others, TextBlock out) {
        int own = 0;
        int written = 0;
        for (int other = 0; other < others.names.length; other++) {
            while (own < names.length && names[own].compareTo(others.names[other]) < 0) {
                own++;
            }
            out.add(text, written, start(own));
            written = start(own);
            out.add(others.text, others.start(other), others.ends[other]);
        }
        out.add(text, written, text.length);
    }

    private int start(int label) {
        return label == 0 ? 0 : ends[label - 1];
    }
}
