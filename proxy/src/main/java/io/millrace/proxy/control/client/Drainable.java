package io.millrace.proxy.control.client;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A kind of target, besides endpoints and zones, that {@code ctl drain}, {@code ready} and {@code restore} take. */
@NullMarked
public interface Drainable {

    /** The word for it, as in {@code WORD:NAME}. */
    String word();

    /** Those that a response to {@code GET /status} has. */
    List<String> names(AdminClient.Answer status) throws CommandFailure;

    /** Where a change of one is posted. */
    String path(String name);

    /** Whether its path takes {@code wait}. */
    default boolean canWait() {
        return false;
    }

    void show(Ctl ctl, AdminClient.Answer changed) throws CommandFailure;
}
