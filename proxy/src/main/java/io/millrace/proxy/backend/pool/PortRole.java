package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.value.PortRange;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What the traffic on one port says about a server. For an endpoint without a port, a closed port is often normal: an
 * FTP server opens each data port for one transfer.
 */
@NullMarked
public enum PortRole {
    /** It stands for the server: the endpoint's own port, else the checked one, else any that is not in a range. */
    MAIN,
    /** Another port of a server that has a health check. */
    CHECKED_ELSEWHERE,
    /** Another port of a server without a health check, so that only traffic notices a dead host. */
    UNCHECKED;

    /** The role of a listener's port; {@code ranges} are those of that listener. */
    public static PortRole of(Pool pool, Endpoint endpoint, int port, List<PortRange> ranges) {
        if (!endpoint.lacksPort()) {
            return MAIN;
        }
        Check check = pool.has(endpoint)
                ? pool.plan().members().get(pool.placeOf(endpoint)).check()
                : null;
        int checked = check == null ? 0 : check.target().address().getPort();
        if (checked == 0 ? !PortRange.anyContains(ranges, port) : port == checked) {
            return MAIN;
        }
        return check == null ? UNCHECKED : CHECKED_ELSEWHERE;
    }

    /** Whether {@code port} is closed in normal operation, so that a refusal is no failure of the service either. */
    public boolean mayBeClosed(int port, List<PortRange> ranges) {
        return this != MAIN && PortRange.anyContains(ranges, port);
    }

    /** Whether a failure to reach the port must not count against the server. */
    public boolean excuses(boolean refused) {
        return this == CHECKED_ELSEWHERE || (this == UNCHECKED && refused);
    }
}
