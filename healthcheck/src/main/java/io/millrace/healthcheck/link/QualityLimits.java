package io.millrace.healthcheck.link;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The loss and delay beyond which a link is degraded. Null means no limit. */
@NullMarked
public record QualityLimits(
        @Nullable Integer maxLossPercent, @Nullable Duration maxDelay) {

    public static final QualityLimits NONE = new QualityLimits(null, null);
}
