package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import org.jspecify.annotations.NullMarked;

/** An attempt as the code that judges its response sees it. */
@NullMarked
interface ProbeOutcome {

    /** Ends the attempt with a result. No effect on an attempt that has ended. */
    void end(ProbeResult result);

    boolean isEnded();
}
