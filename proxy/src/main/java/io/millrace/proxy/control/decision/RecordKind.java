package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import org.jspecify.annotations.NullMarked;

/** A kind of stored and replicated record. Its user declares it as a constant, with an unused name. */
@NullMarked
public record RecordKind(String name) {

    public RecordKey key(String subject) {
        return new RecordKey(name, subject);
    }

    public boolean matches(Decision decision) {
        return matches(decision.key());
    }

    public boolean matches(RecordKey key) {
        return key.kind().equals(name);
    }
}
