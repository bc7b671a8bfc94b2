package io.millrace.proxy.traffic.h2;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The streams that a client has given up without saying so yet, since its server might take that for a flood. Most end by themselves
 * meanwhile.
 *
 * <p>Threading: the connection's worker. Limits: to the server they are open, so they count among the streams of the connection.
 */
final class HeldResets {

    /** How long they are held back: a window of the server's, and 5 s more since it may have read what came before late. */
    static final long HELD_NANOS = SentResets.WINDOW_NANOS + TimeUnit.SECONDS.toNanos(5);

    /** By the number of the stream, the oldest first: whether the whole request is sent, so that the end of the answer ends the stream. */
    private final Map<Integer, Boolean> streams = new LinkedHashMap<>(0);

    void add(int streamId, boolean requestSent) {
        streams.put(streamId, requestSent);
    }

    int count() {
        return streams.size();
    }

    /** The server has sent the end of its answer. Harmless for a stream that is not here. */
    void onAnswerEnd(int streamId) {
        streams.remove(streamId, true);
    }

    /** The server has reset the stream. Harmless for one that is not here. */
    void onReset(int streamId) {
        streams.remove(streamId);
    }

    /** The next stream to be reset; there is one. */
    int take() {
        Iterator<Integer> ids = streams.keySet().iterator();
        int first = ids.next();
        ids.remove();
        return first;
    }

    void clear() {
        streams.clear();
    }
}
