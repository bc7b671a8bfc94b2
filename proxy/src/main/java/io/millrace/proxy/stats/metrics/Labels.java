package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Labels in the order of their names, each encoded as {@code name="value",} for the Prometheus text format. */
@NullMarked
final class Labels {
    static final Labels NONE = of(Tags.empty());

    private final String[] names;
    private final byte[][] encoded;

    private Labels(List<Tag> tags) {
        names = tags.stream().map(Tag::getKey).toArray(String[]::new);
        encoded = tags.stream().map(tag -> encode(tag.getKey(), tag.getValue())).toArray(byte[][]::new);
    }

    static Labels of(Iterable<Tag> tags) {
        return new Labels(Tags.of(tags).stream().toList());
    }

    static byte[] encode(String name, String value) {
        String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
        return (name + "=\"" + escaped + "\",").getBytes(StandardCharsets.UTF_8);
    }

    /** Writes these labels and {@code others} in the order of their names. */
    void writeMerged(Labels others, ByteBuf out) {
        int own = 0;
        int other = 0;
        while (own < names.length || other < others.names.length) {
            boolean ownFirst = other == others.names.length
                    || (own < names.length && names[own].compareTo(others.names[other]) < 0);
            out.writeBytes(ownFirst ? encoded[own++] : others.encoded[other++]);
        }
    }
}
