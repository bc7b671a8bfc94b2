package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.net.loop.IdleAllowance;

/**
 * A connection to an endpoint that carries one exchange at a time: it is among the {@link BusyUpstreams} of its endpoint while it
 * does, and can wait among the {@link IdleUpstreams} for the next one. Threading: its worker.
 */
public abstract class LoneUpstream extends IdleAllowance.Entry {

    LoneUpstream newer;
    LoneUpstream older;
    IdleUpstreams among;
    IdleAllowance allowance;
    long idleSinceNanos;

    LoneUpstream busyNext;
    LoneUpstream busyPrevious;
    BusyUpstreams busyAmong;

    protected final boolean idle() {
        return among != null;
    }

    /** When it last became idle, by its worker's coarse clock. */
    public final long idleSinceNanos() {
        return idleSinceNanos;
    }

    protected final void leaveIdle() {
        if (among != null) {
            among.remove(this);
        }
    }

    /** Leaves the idle connections and closes. */
    public abstract void closeIdle();

    protected final void joinBusy(BusyUpstreams busy) {
        busy.add(this);
    }

    protected final void leaveBusy() {
        if (busyAmong != null) {
            busyAmong.remove(this);
        }
    }

    /** The endpoint has gone down while this connection carries an exchange. */
    protected abstract void onEndpointDown();
}
