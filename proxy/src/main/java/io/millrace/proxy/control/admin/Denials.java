package io.millrace.proxy.control.admin;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Reports the requests that the admin API denies. Threading: the loop. */
@NullMarked
public final class Denials {

    private final LongAdder count = new LongAdder();
    private final Consumer<Change> events;

    public Denials(Consumer<Change> events) {
        this.events = new SparseEvents(events);
    }

    /** The responses with 401 or 403. Threading: any. */
    public LongAdder count() {
        return count;
    }

    /** A read-only token has asked for a privileged route. */
    void ofReader(Caller caller, Route route) {
        String cause = route.method() + " /" + String.join("/", route.path()) + ", by " + caller;
        events.accept(new Change(
                Kind.READER_DENIED,
                "node:admin",
                caller.name(),
                "read-only",
                "denied",
                List.of(Cause.seen(cause)),
                Times.UNKNOWN));
    }
}
