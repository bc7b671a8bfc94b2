package io.millrace.proxy.stats.tally;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Locale;

/**
 * The course of one exchange or connection: when each phase began, what was answered, and how many bytes went where.
 *
 * <pre>
 *   arrived ─request─> begun ─queue─> connecting ─connect─> found ─response─> answered ─data─> ended
 * </pre>
 *
 * <p>Threading: one worker. Time: of the monotonic clock, in nanoseconds. Ownership: reused by who has it, from {@link #begin} to
 * {@link #begin}.
 */
public final class Course {

    /**
     * After how many bytes one that goes on is told of, 1 MiB: a download of hours shows while it lasts, and a short one pays for a single
     * report.
     */
    private static final long REPORTED_EACH_BYTES = 1 << 20;

    private static final long NOT_REACHED = Long.MIN_VALUE;

    /** Whether the client of a trial got its result. */
    public enum TrialResult {
        USED,
        DISCARDED;

        private final String word = name().toLowerCase(Locale.ROOT);
    }

    private TrialResult trial;
    private Tally route;
    private Tally endpoint;
    private int status;
    private int retries;
    private long bytesIn;
    private long bytesOut;
    private long reportedIn;
    private long reportedOut;
    private long arrivedNanos;
    private long begunNanos;
    private long connectNanos;
    private long foundNanos;
    private long sentNanos;
    private long answeredNanos;
    private long endedNanos;

    /**
     * Begins with nothing known but the way that it came.
     *
     * @param by of the route
     * @param arrived when its first byte was there
     */
    public void begin(Tally by, long arrived, long nowNanos) {
        route = by;
        endpoint = null;
        status = 0;
        retries = 0;
        trial = null;
        bytesIn = 0;
        bytesOut = 0;
        reportedIn = 0;
        reportedOut = 0;
        arrivedNanos = arrived;
        begunNanos = nowNanos;
        connectNanos = NOT_REACHED;
        foundNanos = NOT_REACHED;
        answeredNanos = NOT_REACHED;
    }

    /** The body has been buffered, which counts as receiving the request and not as time in the queue. */
    public void buffered(long nowNanos) {
        endpoint = null;
        connectNanos = NOT_REACHED;
        begunNanos = nowNanos;
    }

    /** A connection to an endpoint is begun. */
    public void connecting(Tally to, long nowNanos) {
        endpoint = to;
        connectNanos = nowNanos;
    }

    /** A connection to the endpoint is there: one at rest, or the one that was begun last. */
    public void found(Tally at, long nowNanos) {
        if (at != endpoint || connectNanos == NOT_REACHED) {
            connectNanos = nowNanos;
        }
        endpoint = at;
        foundNanos = nowNanos;
    }

    /**
     * The head of the answer is there.
     *
     * @param sent since when the endpoint had all that it needs to answer
     */
    public void answered(int answerStatus, long sent, long nowNanos) {
        status = answerStatus;
        sentNanos = sent;
        answeredNanos = nowNanos;
    }

    /** What the client is told by this node itself, if anything. */
    public void toldInstead(int ownStatus) {
        status = ownStatus;
    }

    /** Takes the backend's phases from a request that was sent for this one. That request counts for the endpoint. */
    public void adopt(Course other) {
        retries = other.retries;
        trial = other.trial;
        connectNanos = other.connectNanos;
        foundNanos = other.foundNanos;
    }

    public void received(long bytes) {
        bytesIn += bytes;
    }

    public void sent(long bytes) {
        bytesOut += bytes;
    }

    /** It begins once more, elsewhere or over another connection. */
    public void retried() {
        retries++;
        status = 0;
        answeredNanos = NOT_REACHED;
        connectNanos = NOT_REACHED;
        foundNanos = NOT_REACHED;
    }

    /** Null if the request is no trial. */
    public void trial(TrialResult result) {
        trial = result;
    }

    public void end(long nowNanos) {
        endedNanos = nowNanos;
    }

    // ---- for an upgrade

    /** Writes all but its tallies. Instants become ages, which hold on any clock. The layout is part of the upgrade protocol. */
    public void writeTo(DataOutput out, long nowNanos) throws IOException {
        out.writeInt(status);
        out.writeInt(retries);
        for (long bytes : new long[] {bytesIn, bytesOut, reportedIn, reportedOut}) {
            out.writeLong(bytes);
        }
        for (long at : new long[] {arrivedNanos, begunNanos, connectNanos, foundNanos, sentNanos, answeredNanos}) {
            out.writeLong(at == NOT_REACHED ? NOT_REACHED : nowNanos - at);
        }
    }

    /** Reads what {@link #writeTo} wrote. {@link #countIn} must follow before it is reported. */
    public static Course readFrom(DataInput in, long nowNanos) throws IOException {
        Course course = new Course();
        course.status = in.readInt();
        course.retries = in.readInt();
        course.bytesIn = in.readLong();
        course.bytesOut = in.readLong();
        course.reportedIn = in.readLong();
        course.reportedOut = in.readLong();
        course.arrivedNanos = readInstant(in, nowNanos);
        course.begunNanos = readInstant(in, nowNanos);
        course.connectNanos = readInstant(in, nowNanos);
        course.foundNanos = readInstant(in, nowNanos);
        course.sentNanos = readInstant(in, nowNanos);
        course.answeredNanos = readInstant(in, nowNanos);
        return course;
    }

    private static long readInstant(DataInput in, long nowNanos) throws IOException {
        long ageNanos = in.readLong();
        return ageNanos == NOT_REACHED ? NOT_REACHED : nowNanos - ageNanos;
    }

    public void countIn(Tally ofRoute, Tally ofEndpoint) {
        route = ofRoute;
        endpoint = ofEndpoint;
    }

    // ---- what is known of it

    public long arrivedNanos() {
        return arrivedNanos;
    }

    public int status() {
        return status;
    }

    public int retries() {
        return retries;
    }

    public String trialWordOrNull() {
        return trial == null ? null : trial.word;
    }

    public long bytesIn() {
        return bytesIn;
    }

    public long bytesOut() {
        return bytesOut;
    }

    public long totalNanos() {
        return endedNanos - arrivedNanos;
    }

    public long requestNanos() {
        return begunNanos - arrivedNanos;
    }

    /** Negative for a phase that was not reached, as in the following. */
    public long queueNanos() {
        return connectNanos == NOT_REACHED ? -1 : connectNanos - begunNanos;
    }

    public long connectNanos() {
        return foundNanos == NOT_REACHED ? -1 : foundNanos - connectNanos;
    }

    public long responseNanos() {
        return answeredNanos == NOT_REACHED || foundNanos == NOT_REACHED ? -1 : answeredNanos - foundNanos;
    }

    public long dataNanos() {
        return answeredNanos == NOT_REACHED ? -1 : endedNanos - answeredNanos;
    }

    // ---- for a report

    Tally route() {
        return route;
    }

    /** The endpoint that had it last; null where none had. */
    Tally endpointOrNull() {
        return foundNanos == NOT_REACHED ? null : endpoint;
    }

    boolean answered() {
        return answeredNanos != NOT_REACHED;
    }

    /** Since the request was complete here; negative without an answer, as in the following. */
    long answerNanos() {
        return answered() ? answeredNanos - begunNanos : -1;
    }

    /** Since it was complete there. */
    long endpointAnswerNanos() {
        return answered() ? answeredNanos - sentNanos : -1;
    }

    long servedNanos() {
        return endedNanos - begunNanos;
    }

    /** How long the endpoint has had it. */
    long endpointNanos() {
        return endedNanos - foundNanos;
    }

    /** Whether so much has moved since the last report that there should be one. */
    boolean reportDue() {
        return bytesIn + bytesOut - reportedIn - reportedOut >= REPORTED_EACH_BYTES;
    }

    long unreportedIn() {
        return bytesIn - reportedIn;
    }

    long unreportedOut() {
        return bytesOut - reportedOut;
    }

    void bytesReported() {
        reportedIn = bytesIn;
        reportedOut = bytesOut;
    }
}
