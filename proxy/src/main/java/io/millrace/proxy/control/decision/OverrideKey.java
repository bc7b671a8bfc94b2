package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The key of a state or weight record. Its subject is POOL/ZONE/ENDPOINT, POOL/ZONE, or ZONE for all pools. */
@NullMarked
record OverrideKey(RecordKind kind, Scope scope) {

    static final RecordKind STATE = new RecordKind("state");
    static final RecordKind WEIGHT = new RecordKind("weight");

    static OverrideKey of(AdminOverride override) {
        return new OverrideKey(override.state() == null ? WEIGHT : STATE, override.scope());
    }

    /** Null for another kind of record. */
    static @Nullable OverrideKey parse(RecordKey key) {
        if (!STATE.matches(key) && !WEIGHT.matches(key)) {
            return null;
        }
        String[] parts = key.subject().split("/", 3);
        Scope scope = switch (parts.length) {
            case 1 -> Scope.ofZoneInAllPools(parts[0]);
            case 2 -> Scope.ofZone(parts[0], parts[1]);
            default -> Scope.ofMember(parts[0], parts[1] + "/" + parts[2]);
        };
        return new OverrideKey(STATE.matches(key) ? STATE : WEIGHT, scope);
    }

    RecordKey recordKey() {
        return kind.key((scope.pool() == null ? "" : scope.pool() + "/")
                + (scope.member() == null ? scope.zone() : scope.member()));
    }

    /** Equal for the keys of one endpoint in different zones. */
    OverrideKey target() {
        return new OverrideKey(kind, scope.target());
    }

    OverrideKey inPool(String pool) {
        return new OverrideKey(kind, scope.inPool(pool));
    }
}
