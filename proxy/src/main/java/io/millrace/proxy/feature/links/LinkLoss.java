package io.millrace.proxy.feature.links;

import io.millrace.proxy.config.value.BitRate;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The load on the links that remain to some zones after a loss, in the direction with the higher peak.
 *
 * @param zones each as POOL/ZONE
 * @param remaining empty if the zones would have no link left
 * @param peakBitsPerSecond the recent peak of the traffic that the remaining links would carry
 * @param formerPeakBitsPerSecond the recent peak of their own traffic
 * @param bitsPerSecond their bandwidth; 0 if there are none, or if one of them has no configured bandwidth
 */
@NullMarked
public record LinkLoss(
        List<String> zones,
        List<String> remaining,
        boolean sent,
        long peakBitsPerSecond,
        long formerPeakBitsPerSecond,
        long bitsPerSecond) {

    /** The peak as a part of the bandwidth; NaN without a bandwidth. */
    public double load() {
        return bitsPerSecond == 0 ? Double.NaN : (double) peakBitsPerSecond / bitsPerSecond;
    }

    /** Whether the remaining links could not carry the peak. */
    public boolean overloads() {
        return remaining.isEmpty() ? peakBitsPerSecond > 0 : load() > 1;
    }

    public String describeZones() {
        return "zone " + zones.get(0) + (zones.size() > 1 ? " (and " + (zones.size() - 1) + " more)" : "");
    }

    /** Completes a sentence such as "without line-1, ...". */
    public String describe() {
        String peak = BitRate.format(peakBitsPerSecond) + "/s " + (sent ? "sent" : "received");
        if (remaining.isEmpty()) {
            return describeZones() + " would have no link for a peak of " + peak;
        }
        String carry = String.join(" and ", remaining) + " would carry a peak of " + peak;
        return bitsPerSecond == 0
                ? carry
                : carry + ", " + Math.round(100 * load()) + " % of " + BitRate.format(bitsPerSecond) + "/s";
    }
}
