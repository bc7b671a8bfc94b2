package io.millrace.proxy.backend.upstream;

/**
 * A connection to an endpoint that carries several exchanges at the same time, and stands among the {@link SharedUpstreams} of its
 * endpoint as long as it takes more of them. Threading: its worker.
 */
public abstract class SharedUpstream {

    SharedUpstreams among;

    /** Whether it takes one more exchange now. */
    protected abstract boolean roomy();

    /** Whether it takes none for a while, though it will later; others may be opened in its place. */
    protected abstract boolean spared();

    /** Whether the endpoint lets it have no exchanges at all for now. */
    protected abstract boolean barred();

    /** It gets no more exchanges, and closes when those that it carries are over. */
    protected abstract void onRetired();

    /** It gets no more exchanges, and those that wait for an answer go elsewhere if they may. */
    protected abstract void onEndpointDown();

    protected final boolean shared() {
        return among != null;
    }

    /** Gets no more exchanges. Harmless when it is not shared. */
    protected final void leaveShared() {
        if (among != null) {
            among.remove(this);
        }
    }

    /** An exchange has ended, or the endpoint takes more of them: those that wait may have their turn. */
    protected final void roomAgain() {
        if (among != null) {
            among.handOutLater();
        }
    }

    /** The endpoint lets it have no exchanges any more, for now: those that wait may have another endpoint to go to. */
    protected final void roomGone() {
        if (among != null) {
            among.sendAwayIfBarred();
        }
    }
}
