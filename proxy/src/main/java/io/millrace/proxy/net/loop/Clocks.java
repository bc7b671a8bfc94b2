package io.millrace.proxy.net.loop;

import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** The two clocks that decisions read. A simulation moves them by hand. */
@NullMarked
public record Clocks(LongSupplier monotonic, InstantSource wall) {

    public static final Clocks SYSTEM = new Clocks(NanoClock::now, WallClock.source());

    public long nowNanos() {
        return monotonic.getAsLong();
    }
}
