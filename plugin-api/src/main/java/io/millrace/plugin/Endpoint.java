package io.millrace.plugin;

import static java.util.Objects.requireNonNull;

import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A server that an {@link EndpointSource} has found. Immutable. It is no record, so that it can gain properties. */
@NullMarked
public final class Endpoint {
    private static final int MAX_WEIGHT = 65_535;

    private final String address;
    private final String zone;
    private final int weight;
    private final boolean draining;

    private Endpoint(String address, String zone, int weight, boolean draining) {
        this.address = requireNonNull(address);
        this.zone = requireNonNull(zone);
        this.weight = weight;
        this.draining = draining;
    }

    /** An endpoint such as {@code 10.0.0.1:8080}, {@code [2001:db8::1]:8080} or {@code app.internal:8080}. */
    public static Endpoint of(String address) {
        return new Endpoint(address, "default", 1, false);
    }

    /** The same in another zone than {@code default}. The pool's {@code zones} say which ones are backups. */
    public Endpoint withZone(String name) {
        return new Endpoint(address, name, weight, draining);
    }

    /** The same with another weight than 1, up to 65,535. */
    public Endpoint withWeight(int share) {
        if (share < 1 || share > MAX_WEIGHT) {
            throw new IllegalArgumentException("weight " + share + " (expected: 1 to " + MAX_WEIGHT + ")");
        }
        return new Endpoint(address, zone, share, draining);
    }

    /** A draining endpoint keeps its sticky sessions and gets no new clients. */
    public Endpoint withDraining(boolean drains) {
        return new Endpoint(address, zone, weight, drains);
    }

    /** Its host and port. */
    public String address() {
        return address;
    }

    /** See {@link #withZone}. */
    public String zone() {
        return zone;
    }

    /** See {@link #withWeight}. */
    public int weight() {
        return weight;
    }

    /** See {@link #withDraining}. */
    public boolean draining() {
        return draining;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Endpoint that
                && address.equals(that.address)
                && zone.equals(that.zone)
                && weight == that.weight
                && draining == that.draining;
    }

    @Override
    public int hashCode() {
        return Objects.hash(address, zone, weight, draining);
    }

    @Override
    public String toString() {
        return address + " in " + zone + ", weight " + weight + (draining ? ", draining" : "");
    }
}
