package io.millrace.healthcheck.link;

import io.millrace.healthcheck.probe.Probe;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The loss and delay beyond which a link is degraded. Null means no limit. */
@NullMarked
public record QualityLimits(@Nullable Integer maxLossPercent, @Nullable Duration maxDelay) {

    public static final QualityLimits NONE = new QualityLimits(null, null);

    /** The initial retransmission timeout of TCP: RFC 6298, section 2.1. */
    private static final Duration SYN_TIMEOUT = Duration.ofSeconds(1);

    /**
     * When a probe repeats its first packet. One that passes later than this has lost that packet.
     *
     * @return null for a probe that waits for a server's work, and so does not measure the network
     */
    public static @Nullable Duration retransmissionTime(Probe probe) {
        return switch (probe) {
            case Probe.Icmp _ -> Duration.ofMillis(Probe.Icmp.ROUND_MILLIS);
            case Probe.Tcp _, Probe.Reach _ -> SYN_TIMEOUT;
            default -> null;
        };
    }
}
