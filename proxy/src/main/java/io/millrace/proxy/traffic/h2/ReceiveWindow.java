package io.millrace.proxy.traffic.h2;

/**
 * How much the peer may send on a stream or connection, and how much of what it sent it may send anew.
 *
 * <p>Room is given back in pieces of half the window, so that small frames are not answered by one WINDOW_UPDATE each.
 *
 * <p>Spec: RFC 9113 section 6.9.
 */
final class ReceiveWindow {

    private int sizeBytes;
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
        sizeBytes = Math.min(initialBytes, lastingBytes);
        openBytes = initialBytes;
        returnedBytes = 0;
    }

    /** Changes the size by {@code bytes}, which the caller adds to the update that {@link #giveBack} has just returned. */
    void resize(int bytes) {
        openBytes += bytes;
        sizeBytes += bytes;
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
        if (returnedBytes < sizeBytes / 2) {
            return 0;
        }
        int opened = returnedBytes;
        openBytes += opened;
        returnedBytes = 0;
        return opened;
    }
}
