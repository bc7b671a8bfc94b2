package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.millrace.proxy.stats.metrics.MeterTable.Column;
import io.millrace.proxy.stats.metrics.MeterTable.HistogramColumn;
import io.millrace.proxy.stats.metrics.MeterTable.Row;
import io.millrace.proxy.stats.metrics.MeterTable.ValueColumn;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * The meters of a registry as a scrape of Prometheus reads them.
 *
 * <p>A meter {@code millrace.pool.replays} is {@code millrace_pool_replays_total} there: counters end in {@code _total}, and dots are
 * underscores. A value that is not known, which is NaN here, has no line, nor has a histogram of nothing.
 *
 * <p>It holds the values of one moment, and writes the text as a client reads it: that of 10,000 sites has hundreds of megabytes.
 *
 * <p>Threading: any thread but a worker, since thousands of meters take milliseconds. Immutable once it is made.
 * <br>Spec: text format 0.0.4, which every version of Prometheus reads.
 * <br>Why not Micrometer's own registry for Prometheus: it wants a second set of all meters, some 10 MB for a thousand endpoints.
 */
public final class PrometheusText {

    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /** So many rows stay in the CPU's cache while all their columns are read. */
    static final int ROWS_AT_ONCE = 512;

    private static final int READ_BYTES = 16 << 10;
    private static final int PART_BYTES = 256;
    private static final byte[] NO_HEADING = {};

    private final List<Part> parts = new ArrayList<>();

    /** @param heading the comments before the first samples of a name; else empty */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Part(byte[] heading, Samples samples) {}

    /** The meters of one name: the first one's id, and the samples of each. */
    private record Family(Meter.Id id, List<Samples> samples) {}

    /** Reads all meters of {@code registry}. {@code pace} runs between small steps. */
    public PrometheusText(TableRegistry registry, Runnable pace) {
        Map<String, Family> families = new TreeMap<>();
        TextBlock scratch = new TextBlock();
        BiConsumer<Meter.Id, Samples> add = (id, samples) -> {
            families.computeIfAbsent(name(id), name -> new Family(id, new ArrayList<>()))
                    .samples()
                    .add(samples);
            pace.run();
        };
        registry.registered().forEach(meter -> add.accept(meter.getId(), read(meter, scratch)));
        registry.tables().forEach(table -> read(table, pace, scratch, add));
        families.forEach((name, family) -> {
            byte[] heading = heading(name, family.id());
            for (Samples samples : family.samples()) {
                parts.add(new Part(heading, samples));
                heading = NO_HEADING;
            }
        });
    }

    private static Samples read(Meter meter, TextBlock scratch) {
        Iterable<Measurement> measurements = meter.measure();
        List<Row<Meter>> row =
                List.of(new Row<>(meter, meter, Labels.of(meter.getId().getTagsAsIterable())));
        BiConsumer<Meter, TextBlock> read = measurements instanceof Timed timed
                ? (unused, out) -> Samples.addHistogram(timed.histogramOrNull(), out)
                : (unused, out) ->
                        Samples.addValue(measurements.iterator().next().getValue(), out);
        return new Samples(name(meter.getId()), Labels.NONE, measurements instanceof Timed, row, read, scratch);
    }

    private static <T> void read(
            MeterTable<T> table, Runnable pace, TextBlock scratch, BiConsumer<Meter.Id, Samples> add) {
        List<Row<T>> all = table.rows(pace);
        for (int from = 0; from < all.size(); from += ROWS_AT_ONCE) {
            List<Row<T>> rows = all.subList(from, Math.min(all.size(), from + ROWS_AT_ONCE));
            table.prepare(rows);
            for (Column<T> column : table.columns()) {
                BiConsumer<T, TextBlock> read = switch (column) {
                    case ValueColumn<T> values ->
                        (subject, out) -> Samples.addValue(values.value().applyAsDouble(subject), out);
                    case HistogramColumn<T> times ->
                        (subject, out) -> Samples.addHistogram(
                                times.tally().apply(subject).histogramOrNull(times.phase()), out);
                };
                Meter.Id id = column.id();
                Labels extra = Labels.of(id.getTagsAsIterable());
                add.accept(id, new Samples(name(id), extra, column instanceof HistogramColumn, rows, read, scratch));
            }
        }
    }

    /** What a meter is called in a scrape. */
    public static String name(Meter.Id id) {
        String name = id.getName().replace('.', '_');
        return id.getType() == Meter.Type.COUNTER ? name + "_total" : name;
    }

    private static byte[] heading(String name, Meter.Id id) {
        String help = id.getDescription() == null ? "" : "# HELP " + name + " " + id.getDescription() + "\n";
        return (help + "# TYPE " + name + " " + type(id) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    static String type(Meter.Id id) {
        return switch (id.getType()) {
            case COUNTER -> "counter";
            case TIMER -> "histogram";
            default -> "gauge";
        };
    }

    /** The bytes of the text. */
    public long length() {
        return parts.stream()
                .mapToLong(part -> part.heading().length + part.samples().length())
                .sum();
    }

    /** About the memory that it keeps in use. */
    public int heldBytes() {
        return parts.stream()
                .mapToInt(part -> PART_BYTES + part.samples().heldBytes())
                .sum();
    }

    /** The text: the meters of one name together, in the order of names. */
    public InputStream open() {
        return new Text();
    }

    private final class Text extends InputStream {
        private final TextBlock unread = new TextBlock();
        private int part;
        private int row;
        private int position;

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            while (unread.length() < Math.min(length, READ_BYTES) && part < parts.size()) {
                writeRow(parts.get(part));
            }
            int count = Math.min(length, unread.length());
            unread.moveTo(target, offset, count);
            return count == 0 && length > 0 ? -1 : count;
        }

        private void writeRow(Part current) {
            if (row == 0) {
                unread.add(current.heading());
            }
            position = current.samples().write(row++, position, unread);
            if (row == current.samples().rows()) {
                part++;
                row = 0;
                position = 0;
            }
        }
    }
}
