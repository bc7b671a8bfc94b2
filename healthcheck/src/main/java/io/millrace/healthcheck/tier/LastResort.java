package io.millrace.healthcheck.tier;

import org.jspecify.annotations.NullMarked;

/** Which endpoints a pool without a panic threshold uses when none is available or in reserve. */
@NullMarked
public enum LastResort {
    /** None: new traffic is refused. */
    NONE,
    /** Those that pass their health check but are ejected or in connect backoff. Never one that is DOWN. */
    PASSING,
    /**
     * As {@link #PASSING}. When no endpoint passes, the DOWN endpoints of the tier that served last, except
     * those whose check has found another service.
     */
    FAIL_OPEN
}
