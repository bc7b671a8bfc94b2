package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import java.util.List;

/**
 * What a listener does with a connection that carries bytes, as of one configuration.
 *
 * @param route null where it is settled for each connection before this is used
 * @param accessLog null for none
 */
public record TcpSettings(PoolRoute route, int bufferBytes, AccessLog accessLog, List<PortRange> ranges) {

    public TcpSettings with(PoolRoute settled) {
        return new TcpSettings(settled, bufferBytes, accessLog, ranges);
    }

    Pool pool() {
        return route.pool().get();
    }
}
