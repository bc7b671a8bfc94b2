package io.millrace.proxy.net.socket;

/**
 * Whether the splices of one worker have time for further turns before the kernel is asked for events again.
 *
 * <p>Threading: that worker. Limits: while they have moved less than {@value #BYTES} bytes in a round, which take some 100 us; beyond that each has
 * the one turn that it has in every round. So has one that moved less than {@value #LEAST_BYTES} bytes: what comes meanwhile takes no system calls of its own.
 */
final class RoundBudget {

    static final int BYTES = 512 * 1024;

    static final int LEAST_BYTES = 32 * 1024;

    private long round;
    private long usedBytes;

    /**
     * A turn has moved {@code movedBytes}. Returns whether there is time for another one within the same round.
     *
     * @param currentRound as {@link io.millrace.proxy.net.loop.PollRounds#current}
     */
    boolean hasTimeAfter(long movedBytes, long currentRound) {
        if (round != currentRound) {
            round = currentRound;
            usedBytes = 0;
        }
        usedBytes += movedBytes;
        return movedBytes >= LEAST_BYTES && usedBytes < BYTES;
    }
}
