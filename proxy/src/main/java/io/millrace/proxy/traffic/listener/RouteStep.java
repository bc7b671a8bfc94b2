package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRoute;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** The choice of a pool on a tcp listener with a route. It reads nothing, because the server may speak first. */
@NullMarked
record RouteStep(ServerNames names) implements Step {

    @Override
    public long limitNanos() {
        return Entrance.LAST_STEP_NANOS;
    }

    @Override
    public void begin(Entrance entrance) {
        ServerNames.Target route =
                names.routeOrNull(null, entrance.client().address().getAddress());
        Pool pool = route == null ? null : route.pools().pool(entrance.client());
        if (route == null || pool == null) {
            entrance.refuse(
                    EntranceFailure.ROUTE_REFUSED, route == null ? "no route" : "refused by route " + route.label());
        } else {
            entrance.route(new PoolRoute(route.label(), pool.ref(), route.tally(), null));
            entrance.stepDone();
        }
    }

    @Override
    public void onData(Entrance entrance, ByteBuf in) {
        throw new IllegalStateException("the step has ended");
    }
}
