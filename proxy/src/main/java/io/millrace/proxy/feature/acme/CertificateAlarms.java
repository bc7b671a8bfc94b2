package io.millrace.proxy.feature.acme;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Turns the state of the names into the events that raise and end alarms. Threading: one thread at a time. */
@NullMarked
final class CertificateAlarms {
    private static final String POOL = "certificates";

    private final Consumer<Change> events;
    private final Set<String> open = ConcurrentHashMap.newKeySet();

    CertificateAlarms(Consumer<Change> events) {
        this.events = events;
    }

    void follow(AcmeRuntime.View view, long nowMillis) {
        Set<String> unwanted = new HashSet<>(open);
        for (Renewal renewal : view.renewals()) {
            String name = renewal.name();
            unwanted.remove(name);
            Issued issued = renewal.certificate();
            String state = issued == null
                    ? "there is no certificate"
                    : "the certificate expires on " + Instant.ofEpochMilli(issued.notAfterMillis());
            if (renewal.failing(nowMillis) && open.add(name)) {
                record(
                        Kind.CERTIFICATE_FAILING,
                        name,
                        "managed",
                        "failing",
                        state + "; "
                                + Objects.requireNonNullElse(renewal.backoff().error(), "an order did not finish"));
            } else if (issued != null && renewal.backoff().attempts() == 0 && open.remove(name)) {
                record(Kind.CERTIFICATE_RENEWED, name, "failing", "managed", state);
            }
        }
        open.removeAll(unwanted);
        unwanted.forEach(
                name -> record(Kind.CERTIFICATE_RENEWED, name, "failing", "removed", "no listener needs it any more"));
    }

    private void record(Kind kind, String name, String before, String after, String cause) {
        events.accept(new Change(kind, POOL, name, before, after, List.of(Cause.seen(cause)), Times.UNKNOWN));
    }

    /** Whether the event raised an alarm that has not ended. Threading: any thread. */
    boolean isOpen(Transition event) {
        return event.kind() == Kind.CERTIFICATE_FAILING && open.contains(event.subject());
    }
}
