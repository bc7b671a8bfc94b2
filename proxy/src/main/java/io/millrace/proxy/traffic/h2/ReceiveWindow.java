package io.millrace.proxy.traffic.h2;

/**
 * How much the peer may send on a stream or connection, and how much of what it sent it may send anew.
 *
 * <p>Room is given back in pieces of half the window, so that small frames are not answered by one WINDOW_UPDATE each.
 *
 * <p>Spec: RFC 9113 section 6.9.
 */
final class ReceiveWindow {

    private int returnAtBytes;
    private int openBytes;
    private int returnedBytes;

    void reset(int initialBytes) {
        reset(initialBytes, initialBytes);
    }

    /**
     * As {@link #reset(int)}, where the peer may not know the size of the window yet.
     *
     * @param lastingBytes what the peer counts with once it knows: less than {@code initialBytes} or as much. Room is given back by this
     *     measure, since the peer may never have more than that on the way
     */
    void reset(int initialBytes, int lastingBytes) {
        returnAtBytes = Math.min(initialBytes, lastingBytes) / 2;
        openBytes = initialBytes;
        returnedBytes = 0;
    }

    /** Takes a frame in. Returns false, and takes nothing, when the peer was not allowed so much. */
    boolean tryTake(int bytes) {
        if (bytes > openBytes) {
            return false;
        }
        openBytes -= bytes;
        return true;
    }

    /** Bytes are no longer held here. Returns by how much to open the window now; 0 for not yet. */
    int giveBack(int bytes) {
        returnedBytes += bytes;
        if (returnedBytes < returnAtBytes) {
            return 0;
        }
        int opened = returnedBytes;
        openBytes += opened;
        returnedBytes = 0;
        return opened;
    }
}
