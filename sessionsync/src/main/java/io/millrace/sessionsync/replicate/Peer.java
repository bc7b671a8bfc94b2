package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import java.util.concurrent.TimeUnit;

/** Another node in one of its lives, and how far this node and it have told each other what they know. */
final class Peer {

    /* After its first word a peer that was out of reach has begun within that time to tell what changed meanwhile. */
    private static final long FIRST_WORDS_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Member member;
    private final Outbound[] outbound;
    private final Inbound[] inbound = {new Inbound(), new Inbound()};
    private final Puller puller;
    private boolean ready;
    /* Since it is there, or there again. */
    private boolean heard;
    private long heardAtNanos;
    private boolean compareDue;
    /* Whether something may have got lost since the latest comparison began. */
    private boolean lossy = true;
    private long sparedUntilNanos;
    private boolean allControlDue = true;
    private Long differences;
    private ControlRecord toldOfAll;
    private boolean back;
    private boolean clockAhead;

    Peer(Member member, Store store, Post post) {
        this.member = member;
        this.outbound = new Outbound[] {new Outbound(store.log(Store.CONTROL)), new Outbound(store.log(Store.DELTA))};
        this.puller = new Puller(this, post, post.newRequests(member));
    }

    Member member() {
        return member;
    }

    Outbound outbound(int stream) {
        return outbound[stream];
    }

    Inbound inbound(int stream) {
        return inbound[stream];
    }

    Puller puller() {
        return puller;
    }

    boolean ready() {
        return ready;
    }

    /** The peer said something, and whether it is ready. One that is stays so; a frame that says otherwise was overtaken on its way. */
    void onHeard(boolean readyThen, long nowNanos) {
        ready |= readyThen;
        if (!heard) {
            heard = true;
            heardAtNanos = nowNanos;
        }
    }

    /** Whether it has said anything since it is there, or there again. */
    boolean heard() {
        return heard;
    }

    /** Whether this node still has much to tell the peer of what changed, or the peer may begin to, or has yet to say that it is ready. */
    boolean catchingUp(long nowNanos) {
        return !heard
                || outbound[Store.DELTA].lag() >= Outbound.WINDOW / 4
                || back && nowNanos - heardAtNanos < FIRST_WORDS_NANOS;
    }

    /** Whether the peer has told much of what changed within the last second. */
    boolean toldMuchLately(long nowNanos) {
        return inbound[Store.DELTA].muchLately(nowNanos);
    }

    /** Whether there is reason to believe that the peer's tables differ. */
    boolean compareDue() {
        return compareDue;
    }

    void compareDue(boolean due) {
        compareDue = due;
    }

    /** A comparison with this peer begins, which finds all that got lost until now. */
    void onComparing(long nowNanos) {
        compareDue = false;
        lossy = false;
        sparedUntilNanos = nowNanos;
    }

    /** Something may have got lost that only the next comparison finds. */
    void onLoss() {
        lossy = true;
    }

    /** Whether sessions of the peer were refused as too far ahead, and no comparison has come out clean since. */
    boolean clockAhead() {
        return clockAhead;
    }

    void clockAhead(boolean ahead) {
        clockAhead = ahead;
    }

    /** The latest comparison brought so much that this node had that the next one can wait until then, unless something gets lost. */
    void spareUntil(long nanos) {
        sparedUntilNanos = nanos;
    }

    /**
     * Whether the next comparison with this peer can wait: also while it joins, when it pulls all there is and would be sent that twice.
     */
    boolean spared(long nowNanos) {
        return !compareDue && (!ready || !lossy && nowNanos - sparedUntilNanos < 0);
    }

    /** A comparison with this peer has come to its end, and found so many sessions that this node lacked. */
    void onCompared(long found) {
        differences = found;
    }

    /** What the latest comparison found, {@code null} before the first. */
    Long differencesOrNull() {
        return differences;
    }

    /** Whether all control records have to be told, or those that are left of them. */
    boolean allControlDue() {
        return allControlDue;
    }

    /** All control records have to be told; it goes on where that is under way. The peer does not acknowledge them. */
    void oweAllControl() {
        allControlDue = true;
        onLoss();
    }

    /** Of all control records that are due the last one told, {@code null} before the first. */
    ControlRecord toldOfAllOrNull() {
        return toldOfAll;
    }

    void onToldOfAll(ControlRecord last) {
        toldOfAll = last;
    }

    void onAllControlTold() {
        allControlDue = false;
        toldOfAll = null;
    }

    /** The peer was out of reach and is there again, in the same life. */
    void onBack() {
        back = true;
        heard = false;
        resend();
        onTables();
        allControlDue = true;
        toldOfAll = null;
    }

    /** Sends everything unacknowledged again, without waiting for a timeout. */
    void resend() {
        for (Outbound each : outbound) {
            each.resume();
        }
    }

    /** This node has other tables, of which the peer may know more. */
    void onTables() {
        puller.clear();
        compareDue = true;
    }
}
