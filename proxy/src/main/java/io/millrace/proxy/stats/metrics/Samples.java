package io.millrace.proxy.stats.metrics;

import io.millrace.proxy.stats.metrics.MeterTable.Row;
import io.millrace.proxy.stats.tally.Bounds;
import io.millrace.proxy.stats.tally.Histogram;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one metric for some rows, at one moment. It holds only their values, which are a fiftieth of their text.
 *
 * <p>Threading: immutable.
 */
@NullMarked
final class Samples {
    /** One line of each row. {@code bound} is the encoded {@code le} label, which comes last. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Series(byte[] suffix, byte[] bound) {
        Series(String suffix) {
            this(suffix.getBytes(StandardCharsets.UTF_8), new byte[0]);
        }
    }

    private static final Series[] SINGLE = {new Series("")};
    private static final Series[] HISTOGRAM = IntStream.range(0, Bounds.count() + 2)
            .mapToObj(line -> line < Bounds.count()
                    ? new Series(
                            "_bucket".getBytes(StandardCharsets.UTF_8), Labels.encode("le", text(Bounds.seconds(line))))
                    : new Series(line == Bounds.count() ? "_sum" : "_count"))
            .toArray(Series[]::new);

    private final byte[] name;
    private final Labels extra;
    private final Series[] series;
    private final List<? extends Row<?>> rows;

    /** Each value ends with a line feed. A row without samples has only that. */
    private final byte[] values;

    private final long length;

    /**
     * Reads the values now.
     *
     * @param read calls {@link #addValue} or {@link #addHistogram} once, as {@code histogram} says
     * @param scratch empty before and after
     */
    <T> Samples(
            String name,
            Labels extra,
            boolean histogram,
            List<Row<T>> rows,
            BiConsumer<T, TextBlock> read,
            TextBlock scratch) {
        this.name = name.getBytes(StandardCharsets.UTF_8);
        this.extra = extra;
        this.series = histogram ? HISTOGRAM : SINGLE;
        this.rows = rows;
        long sum = 0;
        for (Row<T> row : rows) {
            int before = scratch.length();
            read.accept(row.subject(), scratch);
            int valueBytes = scratch.length() - before;
            sum += valueBytes > 1 ? valueBytes + lengthWithoutValues(row.labels()) : 0;
        }
        length = sum;
        values = scratch.take();
    }

    private long lengthWithoutValues(Labels labels) {
        long sum = 0;
        for (Series line : series) {
            int labelBytes = labels.length() + extra.length() + line.bound.length;
            sum += name.length + line.suffix.length + (labelBytes == 0 ? 0 : labelBytes + 1) + 1;
        }
        return sum;
    }

    /** NaN gives no sample. */
    static void addValue(double value, TextBlock out) {
        if (value == (long) value && value >= 0) {
            addDigits((long) value, out);
        } else if (!Double.isNaN(value)) {
            out.add(text(value));
        }
        out.add('\n');
    }

    /** Null gives no samples. */
    static void addHistogram(@Nullable Histogram histogram, TextBlock out) {
        if (histogram == null) {
            addValue(Double.NaN, out);
            return;
        }
        long upToHere = 0;
        for (int range = 0; range < Bounds.count(); range++) {
            upToHere += histogram.counts()[range];
            addValue((double) upToHere, out);
        }
        addValue(histogram.sumNanos() / 1e9, out);
        addValue((double) upToHere, out);
    }

    private static void addDigits(long value, TextBlock out) {
        if (value >= 10) {
            addDigits(value / 10, out);
        }
        out.add((char) ('0' + value % 10));
    }

    private static String text(double value) {
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }

    /** The bytes of the text. */
    long length() {
        return length;
    }

    int heldBytes() {
        return values.length;
    }

    int rows() {
        return rows.size();
    }

    /** Writes the lines of a row whose values begin at {@code position}, and returns where those of the next begin. */
    int write(int row, int position, TextBlock out) {
        if (values[position] == '\n') {
            return position + 1;
        }
        Labels labels = rows.get(row).labels();
        int next = position;
        for (Series line : series) {
            out.add(name);
            out.add(line.suffix);
            out.add('{');
            labels.writeMerged(extra, out);
            out.add(line.bound);
            // That is the comma after the last label, or the brace if there is none.
            if (out.removeLast() == ',') {
                out.add('}');
            }
            out.add(' ');
            do {
                out.add((char) values[next]);
            } while (values[next++] != '\n');
        }
        return next;
    }
}
