package io.millrace.proxy.traffic.h2;

/**
 * The streams of a connection that ended last, and how: what still comes on them was on its way already, or breaks the rules.
 *
 * <p>Limits: as many as a peer may have under way, and {@value #FEWEST} at least. What is older counts as never known. Why: as long as
 * frames of a stream can still be on their way, no more than these end.
 */
final class ClosedStreams {

    private static final int FEWEST = 128;

    /** How a stream ended. */
    enum End {
        /** Both sides had said all. */
        COMPLETE,
        RESET_BY_PEER,
        /** The peer may not know it yet. */
        RESET_BY_US
    }

    private static final End[] ENDS = End.values();

    private final int most;
    private int[] ids;
    private byte[] ends;
    private int next;

    /** @param streams that the peer may have under way */
    ClosedStreams(int streams) {
        most = Math.max(FEWEST, streams);
    }

    int heldBytes() {
        return ids == null ? 0 : most * (Integer.BYTES + 1);
    }

    void add(int id, End end) {
        if (ids == null) {
            ids = new int[most];
            ends = new byte[most];
        }
        ids[next] = id;
        ends[next] = (byte) end.ordinal();
        next = (next + 1) % most;
    }

    /** How the stream ended; null when that is not known. */
    End endOrNull(int id) {
        if (ids == null) {
            return null;
        }
        for (int back = 1; back <= most; back++) {
            int at = (next - back + most) % most;
            if (ids[at] == id) {
                return ENDS[ends[at]];
            }
        }
        return null;
    }
}
