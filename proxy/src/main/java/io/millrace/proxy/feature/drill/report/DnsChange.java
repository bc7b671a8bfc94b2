package io.millrace.proxy.feature.drill.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** When one DNS policy stopped and resumed answering with a failed address pool. */
@NullMarked
public record DnsChange(
        String service,
        String policy,

        @JsonPropertyDescription("Resolvers may keep the old answer for this long after the change")
        int ttlSeconds,

        @JsonPropertyDescription("From the start until the last node's answers changed; missing if they did not")
        @Nullable
        Long changeMillis,

        @JsonPropertyDescription("From the rollback until the last node answered with the pool again") @Nullable
        Long returnMillis,

        List<String> before,
        List<String> during) {

    /** This entry with the later times and the longer TTL of both. */
    DnsChange slowest(DnsChange other) {
        return new DnsChange(
                service,
                policy,
                Math.max(ttlSeconds, other.ttlSeconds),
                later(changeMillis, other.changeMillis),
                later(returnMillis, other.returnMillis),
                before,
                other.changeMillis == null ? other.during : during);
    }

    DnsChange shifted(long changeBy, long returnBy) {
        return new DnsChange(
                service,
                policy,
                ttlSeconds,
                changeMillis == null ? null : (Long) (changeMillis + changeBy),
                returnMillis == null ? null : (Long) Math.max(0, returnMillis + returnBy),
                before,
                during);
    }

    private static @Nullable Long later(@Nullable Long one, @Nullable Long other) {
        return one == null || other == null ? null : (Long) Math.max(one, other);
    }
}
