package io.millrace.proxy.net.bandwidth;

import io.millrace.proxy.net.loop.NanoClock;
import org.jspecify.annotations.NullMarked;

/**
 * The rate that the listeners of one group share. Each direction has the whole rate, as on a full-duplex line.
 *
 * <p>It outlives reloads under its name. Threading: any thread.
 */
@NullMarked
public final class BandwidthGroup {

    public enum Direction {
        /** From clients. */
        IN,
        /** To clients. */
        OUT
    }

    private final String name;
    private final Shaper in;
    private final Shaper out;
    private volatile long bitsPerSecond;

    public BandwidthGroup(String name, long bitsPerSecond) {
        this.name = name;
        this.bitsPerSecond = bitsPerSecond;
        this.in = new Shaper(bitsPerSecond, NanoClock.now());
        this.out = new Shaper(bitsPerSecond, NanoClock.now());
    }

    public String name() {
        return name;
    }

    public long bitsPerSecond() {
        return bitsPerSecond;
    }

    /** Changes the rate, also for open connections. Threading: the thread that applies a configuration. */
    public void bitsPerSecond(long rate) {
        if (rate != bitsPerSecond) {
            bitsPerSecond = rate;
            in.rate(rate);
            out.rate(rate);
        }
    }

    /** Whether a datagram fits into the rate. One that does not is counted as dropped. */
    public boolean admitDatagram(Direction direction, int bytes) {
        return shaper(direction).admitDatagram(bytes, NanoClock.now());
    }

    public long passedBytes(Direction direction) {
        return shaper(direction).passedBytes();
    }

    /** The connections that wait for their share at this moment. */
    public int throttledConnections(Direction direction) {
        return shaper(direction).waiting();
    }

    public long droppedDatagrams(Direction direction) {
        return shaper(direction).droppedDatagrams();
    }

    Shaper shaper(Direction direction) {
        return direction == Direction.IN ? in : out;
    }
}
