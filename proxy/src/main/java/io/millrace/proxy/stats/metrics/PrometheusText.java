package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Meter;
import io.millrace.proxy.stats.metrics.MeterTable.Column;
import io.millrace.proxy.stats.metrics.MeterTable.HistogramColumn;
import io.millrace.proxy.stats.metrics.MeterTable.Row;
import io.millrace.proxy.stats.metrics.MeterTable.ValueColumn;
import io.millrace.proxy.stats.tally.Bounds;
import io.millrace.proxy.stats.tally.Histogram;
import io.netty.buffer.ByteBuf;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The meters of a registry as a scrape of Prometheus reads them.
 *
 * <p>A meter {@code millrace.pool.replays} is {@code millrace_pool_replays_total} there: counters end in {@code _total}, and dots are
 * underscores. A value that is not known, which is NaN here, has no line, nor has a histogram of nothing.
 *
 * <p>Threading: any thread but a worker, since thousands of meters take milliseconds.
 * <br>Spec: text format 0.0.4, which every version of Prometheus reads.
 * <br>Why not Micrometer's own registry for Prometheus: it wants a second set of all meters, some 10 MB for a thousand endpoints.
 */
public final class PrometheusText {

    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private static final byte[] NO_BOUND = {};

    private static final byte[][] BOUNDS = IntStream.range(0, Bounds.count())
            .mapToObj(range -> Labels.encode("le", text(Bounds.seconds(range))))
            .toArray(byte[][]::new);

    private final TextBlock out;
    private final Map<String, Family> families = new TreeMap<>();

    /** The meters of one name: the first one's id, and what writes the samples of each, given the name. */
    private record Family(Meter.Id id, List<Consumer<byte[]>> samples) {}

    private PrometheusText(ByteBuf out, Runnable afterBlock) {
        this.out = new TextBlock(out, afterBlock);
    }

    /** Writes all meters of {@code registry}, those of one name together, in the order of names. {@code afterBlock} runs every few kilobytes, and may empty {@code out}. */
    public static void write(TableRegistry registry, ByteBuf out, Runnable afterBlock) {
        PrometheusText writer = new PrometheusText(out, afterBlock);
        registry.registered().forEach(meter -> writer.add(meter.getId(), name -> writer.writeMeter(name, meter)));
        registry.tables().forEach(writer::addTable);
        writer.families.forEach(writer::writeFamily);
        writer.out.flush();
    }

    private void add(Meter.Id id, Consumer<byte[]> samples) {
        families.computeIfAbsent(name(id), name -> new Family(id, new ArrayList<>()))
                .samples()
                .add(samples);
    }

    private <T> void addTable(MeterTable<T> table) {
        List<Row<T>> rows = table.rows();
        out.flush();
        if (!rows.isEmpty()) {
            table.columns().forEach(column -> add(column.id(), name -> writeColumn(name, column, rows)));
        }
    }

    /** What a meter is called in a scrape. */
    public static String name(Meter.Id id) {
        String name = id.getName().replace('.', '_');
        return id.getType() == Meter.Type.COUNTER ? name + "_total" : name;
    }

    private void writeFamily(String name, Family family) {
        String help = family.id().getDescription();
        if (help != null) {
            out.add("# HELP " + name + " " + help + "\n");
        }
        out.add("# TYPE " + name + " " + type(family.id()) + "\n");
        byte[] encoded = name.getBytes(StandardCharsets.UTF_8);
        family.samples().forEach(samples -> samples.accept(encoded));
    }

    private void writeMeter(byte[] name, Meter meter) {
        Labels labels = Labels.of(meter.getId().getTagsAsIterable());
        if (meter.measure() instanceof Timed timed) {
            writeHistogram(name, labels, timed.histogramOrNull());
        } else {
            writeSample(
                    name,
                    "",
                    labels,
                    Labels.NONE,
                    NO_BOUND,
                    meter.measure().iterator().next().getValue());
        }
    }

    private <T> void writeColumn(byte[] name, Column<T> column, List<Row<T>> rows) {
        if (column instanceof ValueColumn<T> values) {
            Labels extra = Labels.of(column.id().getTagsAsIterable());
            for (Row<T> row : rows) {
                writeSample(
                        name, "", row.labels(), extra, NO_BOUND, values.value().applyAsDouble(row.subject()));
            }
        } else if (column instanceof HistogramColumn<T> histograms) {
            for (Row<T> row : rows) {
                writeHistogram(
                        name,
                        row.labels(),
                        histograms.tally().apply(row.subject()).histogramOrNull(histograms.phase()));
            }
        }
    }

    static String type(Meter.Id id) {
        return switch (id.getType()) {
            case COUNTER -> "counter";
            case TIMER -> "histogram";
            default -> "gauge";
        };
    }

    private void writeHistogram(byte[] name, Labels labels, Histogram histogramOrNull) {
        if (histogramOrNull == null) {
            return;
        }
        long upToHere = 0;
        for (int range = 0; range < Bounds.count(); range++) {
            upToHere += histogramOrNull.counts()[range];
            writeSample(name, "_bucket", labels, Labels.NONE, BOUNDS[range], upToHere);
        }
        writeSample(name, "_sum", labels, Labels.NONE, NO_BOUND, histogramOrNull.sumNanos() / 1e9);
        writeSample(name, "_count", labels, Labels.NONE, NO_BOUND, upToHere);
    }

    /** @param bound the encoded {@code le} label of a histogram's bucket, which comes last */
    private void writeSample(byte[] name, String suffix, Labels labels, Labels extra, byte[] bound, double value) {
        if (Double.isNaN(value)) {
            return;
        }
        out.add(name);
        out.add(suffix);
        out.add('{');
        labels.writeMerged(extra, out);
        out.add(bound);
        // That is the comma after the last label, or the brace if there is none.
        if (out.removeLast() == ',') {
            out.add('}');
        }
        out.add(' ');
        if (value == (long) value && value >= 0) {
            writeDigits((long) value);
        } else {
            out.add(text(value));
        }
        out.endLine();
    }

    private void writeDigits(long value) {
        if (value >= 10) {
            writeDigits(value / 10);
        }
        out.add((char) ('0' + value % 10));
    }

    private static String text(double value) {
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }
}
