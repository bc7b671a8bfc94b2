package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;

/** A registry that also holds {@link MeterTable}s. A scrape reads the tables directly; other readers get meters created on demand. */
@NullMarked
public final class TableRegistry extends SimpleMeterRegistry {
    private final List<MeterTable<?>> tables = new CopyOnWriteArrayList<>();

    private volatile Runnable listener = () -> {};

    /** Sets the one listener for added and removed meters and rows. It must not block. */
    public void onChange(Runnable listener) {
        this.listener = listener;
        config().onMeterAdded(meter -> changed()).onMeterRemoved(meter -> changed());
    }

    /** To be called after the rows of tables were replaced. */
    public void changed() {
        listener.run();
    }

    public void add(MeterTable<?> table) {
        tables.add(table);
    }

    @Override
    public List<Meter> getMeters() {
        List<Meter> meters = new ArrayList<>(registered());
        tables.forEach(table -> table.addMetersTo(meters));
        return meters;
    }

    /** The meters outside the tables. */
    List<Meter> registered() {
        return super.getMeters();
    }

    List<MeterTable<?>> tables() {
        return tables;
    }
}
