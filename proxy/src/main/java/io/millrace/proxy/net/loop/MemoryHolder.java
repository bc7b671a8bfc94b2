package io.millrace.proxy.net.loop;

import org.jspecify.annotations.NullMarked;

/**
 * Something that holds memory for clients or backends, and can give it up.
 *
 * <p>Threading: its worker, between socket events; never from within a call to a socket handler.
 */
@NullMarked
public interface MemoryHolder {
    /** Adds all that it holds now to {@code footprint}. */
    void measure(Footprint footprint);

    /**
     * Frees what the last {@link #measure} reported in {@code state}, and reports each loss to {@link
     * WorkerMemory#countShed}.
     *
     * @param bytes how much is needed; only a holder of many independent items frees less than all
     */
    void shed(HolderState state, long bytes);
}
