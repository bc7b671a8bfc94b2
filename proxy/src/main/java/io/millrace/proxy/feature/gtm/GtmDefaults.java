package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The keys that {@code gtm} sets for all its pools, services and policies, and that each of those may set for itself. */
@NullMarked
final class GtmDefaults {

    /** ROTATED is another word for ALL. */
    enum AnswerMode {
        ALL,
        ROTATED,
        WEIGHTED
    }

    enum FailbackMode {
        AUTO,
        MANUAL
    }

    /** A key with its default, for the {@code gtm} section itself. */
    record Inherited<T>(Key<T> top) {

        /** The key for an inner section. */
        Key<T> within(String outerSection) {
            return Key.optional(top.name(), top.type(), "as for " + outerSection, top.doc());
        }

        /** The value in the first of these sections that sets it, else the default. Keys are looked up by name. */
        T in(Values... innermostFirst) {
            for (Values section : innermostFirst) {
                if (section.says(top)) {
                    return section.of(top);
                }
            }
            return top.defaultValue();
        }
    }

    static final Inherited<Integer> TTL = of("ttl", DomainSpec.TTL_TYPE, "30s", "TTL of a service's answers");
    static final Inherited<AnswerMode> ANSWER = of(
            "answer",
            Scalars.oneOf(AnswerMode.class),
            "all",
            "Answer with all available addresses of a pool in rotating order (all, rotated), or with one (weighted)");
    static final Inherited<Integer> MAX_ADDRESSES =
            of("max-addresses", Scalars.whole(1, ServiceAnswer.MAX_ADDRESSES), "8", "Most addresses in one answer");
    static final Inherited<MinAvailable> MIN_AVAILABLE = of(
            "min-available",
            Portions.countOrPercent(AddressPoolSpec.MAX_ADDRESSES_IN_POOL),
            "1",
            "Number or percentage of a pool's addresses. With fewer available, the pool is unavailable");
    static final Inherited<Duration> HOLD_DOWN = of(
            "hold-down",
            Scalars.duration("0s", "24h"),
            "30s",
            "How long the default pools must stay available before a policy fails back");
    static final Inherited<FailbackMode> FAILBACK = of(
            "failback",
            Scalars.oneOf(FailbackMode.class),
            "auto",
            "Whether a policy returns to its default pools by itself (auto) or on an operator's command (manual)");

    private GtmDefaults() {}

    private static <T> Inherited<T> of(String name, ScalarType<T> type, String defaultText, String doc) {
        return new Inherited<>(Key.withDefault(name, type, defaultText, doc));
    }
}
