package io.millrace.proxy.traffic.l4.udp;

import java.util.concurrent.TimeUnit;

/**
 * The datagrams between one client and one endpoint, as long as neither is silent for too long.
 *
 * <p>Threading: the worker of its table.
 */
public abstract class Flow {

    /*
     *   unanswered ──endpoint speaks──> answered ──client speaks──> confirmed
     *
     * Only a client that got the answer has a reason to go on, and one that forges its address gets none. So confirmed flows are
     * those that a flood of forged datagrams must not throw out.
     */
    private static final int SEVERAL = 3;
    private static final long A_WHILE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final FlowKey key;
    private long begunNanos;
    private long clientDatagrams;
    private long answers;
    private boolean confirmed;
    private long heardNanos;

    Flow older;
    Flow newer;
    FlowQueue queue;

    protected Flow(FlowKey key) {
        this.key = key;
    }

    public final FlowKey key() {
        return key;
    }

    public final long begunNanos() {
        return begunNanos;
    }

    /** How many have come from the client. */
    public final long clientDatagrams() {
        return clientDatagrams;
    }

    /** How many have come from the endpoint. */
    public final long answers() {
        return answers;
    }

    /** When either side spoke last. */
    public final long heardNanos() {
        return heardNanos;
    }

    /** Whether the client went on after an answer, so that its address is hardly forged. */
    public final boolean confirmed() {
        return confirmed;
    }

    /**
     * Whether it is worth remembering beyond its end: the client is there, or it has sent several datagrams over a while, as those do that
     * expect no answer (syslog).
     */
    public final boolean lasting(long nowNanos) {
        return confirmed || clientDatagrams >= SEVERAL && begunAWhileAgo(nowNanos);
    }

    final boolean begunAWhileAgo(long nowNanos) {
        return nowNanos - begunNanos >= A_WHILE_NANOS;
    }

    /**
     * Whether each datagram of the client has had its answers.
     *
     * @param responses to each datagram; 0 and less stand for none that is the last
     */
    public final boolean answeredInFull(int responses) {
        return responses > 0 && answers >= responses * clientDatagrams;
    }

    final void begun(long nowNanos) {
        begunNanos = nowNanos;
        heardNanos = nowNanos;
    }

    final void restore(MovedFlow.FlowProgress progress) {
        begunNanos = progress.begunNanos();
        heardNanos = progress.heardNanos();
        clientDatagrams = progress.clientDatagrams();
        answers = progress.answers();
        confirmed = progress.confirmed();
    }

    final void heard(long nowNanos) {
        heardNanos = nowNanos;
    }

    final void countAnswer() {
        answers++;
    }

    /** Counts a datagram of the client. Returns whether it confirms the flow. */
    final boolean countOfClient() {
        clientDatagrams++;
        boolean confirms = !confirmed && answers > 0;
        confirmed |= confirms;
        return confirms;
    }
}
