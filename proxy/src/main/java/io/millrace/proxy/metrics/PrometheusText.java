package io.millrace.proxy.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.millrace.proxy.tally.Bounds;
import io.millrace.proxy.tally.Histogram;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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

    private static final int BYTES_OF_A_LINE = 100;

    private static final String[] BOUNDS = IntStream.range(0, Bounds.count())
            .mapToObj(range -> text(Bounds.seconds(range)))
            .toArray(String[]::new);

    private final StringBuilder text;

    private PrometheusText(int lines) {
        text = new StringBuilder(lines * BYTES_OF_A_LINE);
    }

    /** All meters of {@code registry}, those of one name together, in the order of names. */
    public static byte[] of(MeterRegistry registry) {
        Map<String, List<Meter>> byName = new TreeMap<>();
        List<Meter> meters = registry.getMeters();
        for (Meter meter : meters) {
            byName.computeIfAbsent(name(meter.getId()), name -> new ArrayList<>())
                    .add(meter);
        }
        PrometheusText writer = new PrometheusText(meters.size());
        byName.forEach(writer::writeFamily);
        return writer.text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** What a meter is called in a scrape. */
    public static String name(Meter.Id id) {
        String name = id.getName().replace('.', '_');
        return id.getType() == Meter.Type.COUNTER ? name + "_total" : name;
    }

    private void writeFamily(String name, List<Meter> meters) {
        Meter.Id first = meters.get(0).getId();
        String help = first.getDescription();
        if (help != null) {
            text.append("# HELP ").append(name).append(' ').append(help).append('\n');
        }
        text.append("# TYPE ").append(name).append(' ').append(type(first)).append('\n');
        for (Meter meter : meters) {
            if (meter.measure() instanceof Timed timed) {
                writeHistogram(name, meter.getId(), timed.histogramOrNull());
            } else {
                writeSample(
                        name, meter.getId(), meter.measure().iterator().next().getValue());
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

    private void writeSample(String name, Meter.Id id, double value) {
        if (!Double.isNaN(value)) {
            text.append(name);
            writeLabels(id, null);
            writeValue(value);
        }
    }

    private void writeHistogram(String name, Meter.Id id, Histogram histogramOrNull) {
        if (histogramOrNull == null) {
            return;
        }
        long upToHere = 0;
        for (int range = 0; range < Bounds.count(); range++) {
            upToHere += histogramOrNull.counts()[range];
            text.append(name).append("_bucket");
            writeLabels(id, BOUNDS[range]);
            writeValue(upToHere);
        }
        writeSample(name + "_sum", id, histogramOrNull.sumNanos() / 1e9);
        writeSample(name + "_count", id, upToHere);
    }

    /** @param boundOrNull of the range of a histogram */
    private void writeLabels(Meter.Id id, String boundOrNull) {
        char before = '{';
        for (Tag tag : id.getTagsAsIterable()) {
            text.append(before).append(tag.getKey()).append("=\"");
            writeEscaped(tag.getValue());
            text.append('"');
            before = ',';
        }
        if (boundOrNull != null) {
            text.append(before).append("le=\"").append(boundOrNull).append('"');
            before = ',';
        }
        if (before == ',') {
            text.append('}');
        }
    }

    private void writeEscaped(String value) {
        for (int i = 0; i < value.length(); i++) {
            char each = value.charAt(i);
            switch (each) {
                case '\\' -> text.append("\\\\");
                case '"' -> text.append("\\\"");
                case '\n' -> text.append("\\n");
                default -> text.append(each);
            }
        }
    }

    private void writeValue(double value) {
        text.append(' ');
        if (value == (long) value) {
            text.append((long) value);
        } else {
            text.append(text(value));
        }
        text.append('\n');
    }

    private static String text(double value) {
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }
}
