package io.millrace.proxy.traffic.h2;

/**
 * What a peer can send that costs more here than there, and how often it may within {@link FloodGuard#WINDOW_NANOS}.
 *
 * <p>Limits: a number in any case, and more for what was of use: who moves data may move windows, too, and who takes many answers may do
 * without some.
 */
public enum Flood {
    /**
     * Streams reset by the peer, and those it made us reset; one more for each that was served to its end. Why: calls of gRPC that are
     * cancelled or run out of time are resets, and a client may have hundreds of them among thousands that are not. Requests that are only
     * made to be taken back earn nothing. And who may have many streams at the same time may also leave them all at the same time, twice.
     */
    RESETS(200, 2, 0, 1, "too many streams reset"),
    /** A block of fields in too many frames, or too long before and after decompression. */
    FIELDS(0, 0, "oversized block of fields"),
    /** Each is to be acknowledged, and may move the windows of all streams. */
    SETTINGS(100, 0, "too many SETTINGS frames"),
    /** Each is to be answered. Clients that measure the line send one per round trip while data flows. */
    PINGS(500, 4, "too many PING frames"),
    PRIORITIES(1000, 4, "too many PRIORITY frames"),
    WINDOW_UPDATES(1000, 8, "too many WINDOW_UPDATE frames"),
    EMPTY_DATA(100, 1, "too many empty DATA frames"),
    /** Frames on streams that have ended, or of kinds that mean nothing here. */
    IDLE_FRAMES(1000, 4, "too many frames without effect");

    private final int limit;
    private final int perStreamAtOnce;
    private final int perUsefulFrame;
    private final int perServedStream;
    private final String what;

    Flood(int limit, int perUsefulFrame, String what) {
        this(limit, 0, perUsefulFrame, 0, what);
    }

    Flood(int limit, int perStreamAtOnce, int perUsefulFrame, int perServedStream, String what) {
        this.limit = limit;
        this.perStreamAtOnce = perStreamAtOnce;
        this.perUsefulFrame = perUsefulFrame;
        this.perServedStream = perServedStream;
        this.what = what;
    }

    /**
     * How many are too few to be a flood, given how many useful frames went by and how many streams were served to their end.
     *
     * @param streamsAtOnce that the peer may have open
     */
    long allowed(int streamsAtOnce, long usefulFrames, long servedStreams) {
        return Math.max(limit, perStreamAtOnce * streamsAtOnce)
                + perUsefulFrame * usefulFrames
                + perServedStream * servedStreams;
    }

    String what() {
        return what;
    }
}
