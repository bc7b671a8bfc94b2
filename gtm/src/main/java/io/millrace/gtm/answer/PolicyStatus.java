package io.millrace.gtm.answer;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.zone.ServiceQuery;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where one policy sends its clients now, and why. */
@NullMarked
public final class PolicyStatus {

    /** Why a policy uses the pools that it does. */
    public enum Reason {
        /** A default pool is available. */
        NORMAL,
        /** No default pool is available, and a backup pool is. */
        FAILOVER,
        /** A default pool is available again, but the hold-down has not ended or the failback is manual. */
        HELD,
        /** An operator chose the pools. */
        PINNED,
        /** No pool is available, so the default pools are answered. */
        ALL_DOWN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final PolicyId id;
    private final AccessPolicy policy;
    private final PoolGroup defaults;
    private final PoolGroup backups;
    private final @Nullable TrafficOverride pin;
    private final boolean held;
    private final Reason reason;
    private final PoolRole role;
    private final PoolGroup.Family ipv4;
    private final PoolGroup.Family ipv6;

    PolicyStatus(
            PolicyId id,
            AccessPolicy policy,
            PoolGroup defaults,
            PoolGroup backups,
            @Nullable TrafficOverride pin,
            boolean held) {
        this.id = id;
        this.policy = policy;
        this.defaults = defaults;
        this.backups = backups;
        this.pin = pin;
        this.held = held;
        boolean pinnedToBackup = pin != null && pin.setting() == TrafficOverride.Setting.BACKUP;
        // A pin for a whole service may meet a policy that has no backup pools.
        if (pin != null && !(pinnedToBackup && backups.pools().isEmpty())) {
            reason = Reason.PINNED;
        } else if (defaults.available()) {
            reason = held && backups.available() ? Reason.HELD : Reason.NORMAL;
        } else {
            reason = backups.available() ? Reason.FAILOVER : Reason.ALL_DOWN;
        }
        role = switch (reason) {
            case NORMAL, ALL_DOWN -> PoolRole.DEFAULT;
            case FAILOVER, HELD -> PoolRole.BACKUP;
            case PINNED -> pinnedToBackup ? PoolRole.BACKUP : PoolRole.DEFAULT;
        };
        ipv4 = select(false);
        ipv6 = select(true);
    }

    /**
     * A family that the active pools lack gets no addresses, so that dual-stack clients stay with the active pools. A
     * family that they have, but with nothing available, is taken from the other pools if those can serve it.
     */
    private PoolGroup.Family select(boolean isIpv6) {
        PoolGroup.Family active = group(role).family(isIpv6);
        PoolGroup.Family other = (role == PoolRole.DEFAULT ? backups : defaults).family(isIpv6);
        boolean borrows = reason != Reason.PINNED
                && !active.available()
                && (!active.best().isEmpty() || active.withheld())
                && other.available()
                && !other.best().isCname();
        return borrows ? other : active;
    }

    boolean isOf(PoolGroup otherDefaults, PoolGroup otherBackups, @Nullable TrafficOverride otherPin, boolean isHeld) {
        return defaults == otherDefaults && backups == otherBackups && Objects.equals(pin, otherPin) && held == isHeld;
    }

    PoolGroup group(PoolRole which) {
        return which == PoolRole.DEFAULT ? defaults : backups;
    }

    public PolicyId id() {
        return id;
    }

    public AccessPolicy policy() {
        return policy;
    }

    /** Which pools are active. */
    public PoolRole role() {
        return role;
    }

    public Reason reason() {
        return reason;
    }

    /** The override that pins it, if the reason is PINNED. */
    public @Nullable TrafficOverride pin() {
        return reason == Reason.PINNED ? pin : null;
    }

    public List<AddressPoolStatus> pools(PoolRole which) {
        return group(which).pools();
    }

    /** Whether at least one of these pools is available. */
    public boolean available(PoolRole which) {
        return group(which).available();
    }

    /** What queries of this type are answered from. Empty means NODATA, unless it {@link #fails}. */
    public AnswerSet answers(ServiceQuery.Type type) {
        return switch (type) {
            case A -> ipv4.best();
            case AAAA -> ipv6.best();
            case OTHER -> ipv4.best().isCname() ? ipv4.best() : AnswerSet.EMPTY;
        };
    }

    /** Whether its answers hold a new address whose first verdict is still to come. */
    public boolean awaitsChecks() {
        return ipv4.awaited() || ipv6.awaited();
    }

    /** Whether it has no answer for this type: it {@link #awaitsChecks}, or other services have all addresses. */
    public boolean fails(ServiceQuery.Type type) {
        return awaitsChecks()
                || (type == ServiceQuery.Type.A && ipv4.withheld())
                || (type == ServiceQuery.Type.AAAA && ipv6.withheld());
    }

    /** The reason in words. */
    public String describe() {
        return switch (reason) {
            case NORMAL -> "a default pool is available";
            case FAILOVER -> "no default pool is available";
            case HELD ->
                "a default pool is available again, and failback waits for "
                        + (policy.manualFailback() ? "an operator" : "the hold-down");
            case PINNED -> Objects.requireNonNull(pin).describe();
            case ALL_DOWN -> "no pool is available, so the default pools are answered";
        };
    }
}
