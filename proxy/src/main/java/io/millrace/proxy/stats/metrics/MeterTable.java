package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.cumulative.CumulativeFunctionCounter;
import io.micrometer.core.instrument.internal.DefaultGauge;
import io.micrometer.core.instrument.internal.DefaultMeter;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The same meters for each of many objects: a column for each meter and a row for each object.
 *
 * <p>A registered meter takes about 350 bytes and an endpoint has 33. A table stores each definition once, and only the labels of each row.
 * Add all columns before the table is shared; rows may be replaced at any time.
 */
@NullMarked
public final class MeterTable<T> {
    private final Function<T, Tags> labels;
    private final Function<T, Object> keys;
    private final List<Column<T>> columns = new ArrayList<>();
    private final AtomicReference<@Nullable Supplier<Stream<T>>> pending = new AtomicReference<>();
    private Consumer<Stream<T>> preparation = subjects -> {};
    private List<Row<T>> rows = List.of();

    /** One meter of every row. Its id has the labels that it adds to the row's. */
    sealed interface Column<T> {
        Meter.Id id();

        Meter meter(Meter.Id id, T subject);
    }

    record ValueColumn<T>(Meter.Id id, ToDoubleFunction<T> value) implements Column<T> {
        @Override
        public Meter meter(Meter.Id id, T subject) {
            return id.getType() == Meter.Type.COUNTER
                    ? new CumulativeFunctionCounter<>(id, subject, value)
                    : new DefaultGauge<>(id, subject, value);
        }
    }

    record HistogramColumn<T>(Meter.Id id, Function<T, Tally> tally, Phase phase) implements Column<T> {
        @Override
        public Meter meter(Meter.Id id, T subject) {
            return new DefaultMeter(id, Meter.Type.TIMER, new Timed(tally.apply(subject), phase));
        }
    }

    record Row<T>(T subject, Object key, Labels labels) {}

    public MeterTable(Function<T, Tags> labels) {
        this(labels, subject -> subject);
    }

    /** @param keys differs for two objects, and changes whenever the labels of one do */
    public MeterTable(Function<T, Tags> labels, Function<T, Object> keys) {
        this.labels = labels;
        this.keys = keys;
    }

    public void gauge(String name, String help, ToDoubleFunction<T> value) {
        gauge(name, help, Tags.empty(), value);
    }

    public void gauge(String name, String help, Tags extra, ToDoubleFunction<T> value) {
        columns.add(new ValueColumn<>(new Meter.Id(name, extra, null, help, Meter.Type.GAUGE), value));
    }

    public void counter(String name, String help, ToDoubleFunction<T> value) {
        counter(name, help, Tags.empty(), value);
    }

    public void counter(String name, String help, Tags extra, ToDoubleFunction<T> value) {
        columns.add(new ValueColumn<>(new Meter.Id(name, extra, null, help, Meter.Type.COUNTER), value));
    }

    public void histogram(String name, String help, Function<T, Tally> tally, Phase phase) {
        columns.add(
                new HistogramColumn<>(new Meter.Id(name, Tags.empty(), null, help, Meter.Type.TIMER), tally, phase));
    }

    /**
     * Replaces all rows. The next reader calls {@code subjects}, so a change costs nothing until then. The objects'
     * labels must differ, and change only with their keys.
     */
    public void setRows(Supplier<Stream<T>> subjects) {
        pending.set(subjects);
    }

    /** Has a scrape pass each batch of objects to {@code preparation}, just before it reads their columns. */
    public void beforeReading(Consumer<Stream<T>> preparation) {
        this.preparation = preparation;
    }

    void prepare(List<Row<T>> batch) {
        preparation.accept(batch.stream().map(Row::subject));
    }

    List<Column<T>> columns() {
        return columns;
    }

    /** @param pace runs after each row that is looked at after a change */
    synchronized List<Row<T>> rows(Runnable pace) {
        Supplier<Stream<T>> subjects = pending.getAndSet(null);
        if (subjects != null) {
            rows = follow(subjects.get().iterator(), pace);
        }
        return rows;
    }

    /** Keeps the known rows. Most changes keep their order too, and then need no index of them. */
    private List<Row<T>> follow(Iterator<T> subjects, Runnable pace) {
        List<Row<T>> next = new ArrayList<>(rows.size());
        Map<Object, Row<T>> unmatched = new HashMap<>();
        Iterator<Row<T>> known = rows.iterator();
        while (subjects.hasNext()) {
            T subject = subjects.next();
            Object key = keys.apply(subject);
            Row<T> row = unmatched.remove(key);
            // Two for each subject, so that the search catches up after removals.
            for (int looks = 0; row == null && looks < 2 && known.hasNext(); looks++) {
                Row<T> candidate = known.next();
                if (candidate.key().equals(key)) {
                    row = candidate;
                } else {
                    unmatched.put(candidate.key(), candidate);
                }
            }
            Labels neighbour = next.isEmpty() ? null : next.getLast().labels();
            next.add(row != null ? row : new Row<>(subject, key, Labels.of(labels.apply(subject), neighbour)));
            pace.run();
        }
        return next;
    }

    /** Creates a Micrometer meter for every cell. */
    void addMetersTo(List<Meter> meters) {
        for (Row<T> row : rows(() -> {})) {
            Tags tags = labels.apply(row.subject());
            columns.forEach(column -> meters.add(column.meter(column.id().withTags(tags), row.subject())));
        }
    }
}
