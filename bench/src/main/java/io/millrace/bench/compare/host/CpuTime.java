package io.millrace.bench.compare.host;

/** Processor time that a process and its children have used. */
public record CpuTime(double userSeconds, double systemSeconds) {

    public double seconds() {
        return userSeconds + systemSeconds;
    }

    CpuTime plus(CpuTime other) {
        return new CpuTime(userSeconds + other.userSeconds, systemSeconds + other.systemSeconds);
    }

    public CpuTime minus(CpuTime earlier) {
        return new CpuTime(userSeconds - earlier.userSeconds, systemSeconds - earlier.systemSeconds);
    }
}
