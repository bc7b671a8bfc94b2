package io.millrace.healthcheck.schedule;

import io.millrace.healthcheck.probe.Egress;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.verdict.CheckTiming;
import java.util.List;

/**
 * One question, asked of one target, at one pace. Equal checks are one check, whoever asks for them.
 *
 * @param links over each of which a {@code LinkAwareChecker} runs it; empty for the default routes
 */
public record Check(Probe probe, Target target, CheckTiming timing, List<Egress> links) {
    public Check {
        links = List.copyOf(links);
    }

    /** A check over the default routes. */
    public Check(Probe probe, Target target, CheckTiming timing) {
        this(probe, target, timing, List.of());
    }

    /** The part of this check that runs over one link. */
    public Check over(Egress link) {
        return new Check(probe, target.over(link), timing);
    }
}
