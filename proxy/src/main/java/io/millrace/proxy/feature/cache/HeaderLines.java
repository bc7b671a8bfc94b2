package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The end-to-end headers of a response, apart from Content-Length. Text has one character for each byte. */
@NullMarked
record HeaderLines(List<Line> lines) {

    record Line(String name, String value) {

        boolean is(String other) {
            return name.equalsIgnoreCase(other);
        }
    }

    /** These describe the stored bytes, which a 304 does not change (RFC 9111 section 3.2). */
    private static final List<String> OF_BODY = List.of("Content-Encoding", "Content-MD5", "Content-Range", "ETag");

    /** These describe one transfer, so they end with it. */
    private static final List<String> OF_TRANSFER = List.of("Age", "Date");

    static HeaderLines of(ResponseHead head) {
        List<Line> lines = new ArrayList<>();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field) && head.kind(field) != FieldName.CONTENT_LENGTH) {
                int start = head.nameStart(field);
                String name = new String(head.bytes(), start, head.nameEnd(field) - start, ISO_8859_1);
                lines.add(new Line(name, head.value(field)));
            }
        }
        return new HeaderLines(lines);
    }

    /** Reads what {@link #bytes} wrote. */
    static HeaderLines parse(byte[] bytes) {
        return new HeaderLines(new String(bytes, ISO_8859_1)
                .lines()
                .map(line -> line.split(": ", 2))
                .map(parts -> new Line(parts[0], parts[1]))
                .toList());
    }

    /** The lines of an HTTP/1.1 head, each with its CRLF. */
    byte[] bytes() {
        StringBuilder text = new StringBuilder();
        lines.forEach(line ->
                text.append(line.name()).append(": ").append(line.value()).append("\r\n"));
        return text.toString().getBytes(ISO_8859_1);
    }

    /** The values of all headers with this name as one list; null if there is none. */
    @Nullable
    String value(String name) {
        String list = null;
        for (Line line : lines) {
            if (line.is(name)) {
                list = list == null ? line.value() : list + ", " + line.value();
            }
        }
        return list;
    }

    /** As {@link #value}, but empty if there is none. */
    String list(String name) {
        return Objects.requireNonNullElse(value(name), "");
    }

    boolean has(String name) {
        return value(name) != null;
    }

    HeaderLines without(List<String> names) {
        return new HeaderLines(lines.stream()
                .filter(line -> names.stream().noneMatch(line::is))
                .toList());
    }

    HeaderLines with(List<Line> more) {
        return new HeaderLines(Stream.concat(lines.stream(), more.stream()).toList());
    }

    /** These headers after a 304 with those of {@code update}. */
    HeaderLines updatedBy(HeaderLines update) {
        List<Line> taken = update.without(OF_BODY).lines();
        return without(OF_TRANSFER)
                .without(taken.stream().map(Line::name).toList())
                .with(taken);
    }
}
