package io.millrace.proxy.control.admin;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A source of server-sent events for one client. Threading: the admin loop calls it. */
@NullMarked
public interface Feed {

    /** Asked regularly, also while the client does not read. */
    boolean ended();

    /** Removes the events that are ready, which are sent as JSON. */
    List<?> take();

    /** Ends it, and returns its last event. The first reason counts. */
    Object end(String reason);
}
