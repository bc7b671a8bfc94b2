package io.millrace.bench.compare.forwarding;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** A closed loop of requests of 64 bytes. */
@NullMarked
enum Workload {
    MESSAGES(64, 64, "request"),
    CONNECTIONS(64, 64, "connection"),
    BULK(4, 1 << 20, "MiB");

    final int connections;
    final int responseBytes;
    final String unit;

    Workload(int connections, int responseBytes, String unit) {
        this.connections = connections;
        this.responseBytes = responseBytes;
        this.unit = unit;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
