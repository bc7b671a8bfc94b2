package io.millrace.proxy.net.loop;

import java.util.Comparator;

/** Which connections are shown first. */
public enum ConnectionOrder {
    /** The oldest. */
    AGE(Comparator.comparingLong(ConnectionStatus::ageNanos)),
    /** Those that have carried the most, both ways together. */
    BYTES(Comparator.comparingLong(ConnectionStatus::bytes));

    private final Comparator<ConnectionStatus> comparator;

    ConnectionOrder(Comparator<ConnectionStatus> rising) {
        this.comparator = rising.reversed();
    }

    public Comparator<ConnectionStatus> comparator() {
        return comparator;
    }
}
