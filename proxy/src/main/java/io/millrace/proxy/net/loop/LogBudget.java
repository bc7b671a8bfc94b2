package io.millrace.proxy.net.loop;

/**
 * A limit on log lines that traffic can provoke: ten a second; what is beyond is not logged (but counted elsewhere).
 *
 * <p>Threading: any thread; races may let a line more through.
 */
public final class LogBudget {

    private static final int LINES = 10;

    private final RateLimit lines = new RateLimit();

    /** Whether a line may be written at {@code nowNanos}. */
    public boolean tryTake(long nowNanos) {
        return lines.tryTake(LINES, nowNanos);
    }
}
