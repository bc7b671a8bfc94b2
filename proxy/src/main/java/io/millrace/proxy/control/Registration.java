package io.millrace.proxy.control;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.metrics.Timed;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;

/**
 * The meters of one counted thing, while they are registered.
 *
 * <p>What a meter means is one sentence without a full stop: a scrape shows it, and docs/reference/METRICS.md.
 */
public final class Registration {

    public static final List<Integer> PERMILLES = List.of(500, 990, 999);

    private final MeterRegistry registry;
    private final List<Meter> meters = new ArrayList<>();

    public Registration(MeterRegistry registry) {
        this.registry = registry;
    }

    public List<Meter> meters() {
        return meters;
    }

    public <T> void gauge(String name, String meaning, Tags tags, T of, ToDoubleFunction<T> value) {
        meters.add(Gauge.builder(name, of, value)
                .description(meaning)
                .tags(tags)
                .strongReference(true)
                .register(registry));
    }

    /** Gauges whose labels change. They stay until the registry ends. */
    public MultiGauge multiGauge(String name, String meaning) {
        return MultiGauge.builder(name).description(meaning).register(registry);
    }

    public void counter(String name, String meaning, Tags tags, LongAdder adder) {
        counter(name, meaning, tags, adder, LongAdder::sum);
    }

    public <T> void counter(String name, String meaning, Tags tags, T of, ToDoubleFunction<T> value) {
        meters.add(FunctionCounter.builder(name, of, value)
                .description(meaning)
                .tags(tags)
                .register(registry));
    }

    public void histogram(String name, String meaning, Tags tags, Tally tally, Phase phase) {
        meters.add(Meter.builder(name, Meter.Type.TIMER, new Timed(tally, phase))
                .description(meaning)
                .tags(tags)
                .register(registry));
    }

    public static Tags percentileTag(int permille) {
        return Tags.of(
                "percentile",
                BigDecimal.valueOf(permille, 1).stripTrailingZeros().toPlainString());
    }

    public static double seconds(Tally tally, Phase phase, int permille) {
        long nanos = tally.lastMinuteNanosAt(phase, permille, NanoClock.now());
        return nanos == 0 ? Double.NaN : nanos / 1e9;
    }

    /** The label of a constant, which a client cannot choose. */
    public static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
