package io.millrace.bench.compare;

import java.util.Locale;

/** A number that a study reports: its title in tables, its name in JSON, which way is better, and how it is written. */
enum Figure {
    PER_CPU_SECOND("perCpuSecond", "req / proxy-CPU-s", true, 0),
    USER_MICROS("userMicros", "user us/req", false, 2),
    SYSTEM_MICROS("systemMicros", "system us/req", false, 2),
    MACHINE_MICROS("machineMicros", "whole machine us/req", false, 1),
    PER_SECOND("perSecond", "req/s", true, 0),
    RESIDENT_MIB("residentMebibytes", "memory MiB", false, 0),
    RELOADED_MIB("reloadedMebibytes", "MiB after reloads and a scrape", false, 0),
    IDLE_MIB("idleMebibytes", "MiB when idle after that", false, 0),
    BODY_BYTES("bodyBytes", "body bytes", false, 0),
    ERRORS("errors", "errors", false, 0),
    RATE_ASKED("rateAsked", "rate asked", true, 0),
    HELD("held", "rate held", true, 2),
    P50_MICROS("p50Micros", "p50 us", false, 0),
    P99_MICROS("p99Micros", "p99 us", false, 0),
    P999_MICROS("p999Micros", "p99.9 us", false, 0),
    MAX_MICROS("maxMicros", "max us", false, 0),
    LATE_P99_MICROS("lateP99Micros", "sent late, p99 us", false, 0),
    BYTES_PER_CONNECTION("bytesPerConnection", "bytes per connection", false, 0),
    HEAP_BYTES_PER_CONNECTION("heapBytesPerConnection", "of them live heap", false, 0),
    CONNECTIONS("connections", "connections", true, 0),
    MILLION_MIB("mebibytesForMillion", "MiB for a million (estimate)", false, 0),
    FIRST_BYTE_MILLIS("firstByteMillis", "ms", false, 0),
    CHECKS_PER_CPU_SECOND("checksPerCpuSecond", "checks / proxy-CPU-s", true, 0),
    CHECKS_PER_SECOND("checksPerSecond", "checks/s", true, 0),
    CONNECTIONS_PER_SECOND("connectionsPerSecond", "new connections/s", false, 0),
    CORE_PERCENT("corePercent", "% of a core", false, 1),
    LOAD_CORE_PERCENT("loadCorePercent", "load core busy %", false, 0),
    QUOTA_PERCENT("quotaPercent", "quota, % of a core", false, 0),
    QUOTA_USED_PERCENT("quotaUsedPercent", "% of the quota used", true, 0),
    GOODPUT("goodputPercent", "goodput, % of capacity", true, 0),
    REJECTED_PER_SECOND("rejectedPerSecond", "rejected/s", false, 0),
    SERVED("servedPercent", "% served", true, 0),
    SERVED_WORST("worstServedPercent", "% in the worst pool", true, 0),
    SERVED_BEFORE("servedBeforePercent", "% before the fault", true, 0),
    SERVED_PER_SECOND("servedPerSecond", "served/s", true, 1),
    LONGEST_PAUSE_MILLIS("longestPauseMillis", "longest pause ms", false, 2);

    private final String key;
    private final String title;
    private final boolean moreIsBetter;
    private final int decimals;

    Figure(String key, String title, boolean moreIsBetter, int decimals) {
        this.key = key;
        this.title = title;
        this.moreIsBetter = moreIsBetter;
        this.decimals = decimals;
    }

    /** The name in JSON. */
    String key() {
        return key;
    }

    String title() {
        return title;
    }

    boolean moreIsBetter() {
        return moreIsBetter;
    }

    /** The value with thousands separated and as many decimals as mean something. */
    String text(double value) {
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
