package io.millrace.healthcheck.link;

import org.jspecify.annotations.NullMarked;

/**
 * What the last checks over a link have measured.
 *
 * @param loss the share of them that were lost; NaN without any check
 * @param delaySeconds the median round trip of the others; NaN without any
 */
@NullMarked
public record QualityStatus(double loss, double delaySeconds, boolean degraded) {

    public static final QualityStatus UNKNOWN = new QualityStatus(Double.NaN, Double.NaN, false);
}
