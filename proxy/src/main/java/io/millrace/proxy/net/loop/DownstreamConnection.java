package io.millrace.proxy.net.loop;

/**
 * A client's connection as its worker knows it: it can be asked to finish, or ended.
 *
 * <p>Threading: its worker.
 */
public abstract class DownstreamConnection implements MemoryHolder {

    DownstreamConnection previous;
    DownstreamConnection next;
    boolean reconnectDelayed;

    private ConnectionOwner owner;
    protected final Worker worker;
    private final long begunNanos;
    private boolean ended;
    private long id = ConnectionIds.NONE;

    protected DownstreamConnection(ConnectionOwner owner, Worker worker) {
        this(owner, worker, 0);
    }

    /** For a connection that has spent {@code ageNanos} in another process. */
    protected DownstreamConnection(ConnectionOwner owner, Worker worker, long ageNanos) {
        this.owner = owner;
        this.worker = worker;
        this.begunNanos = worker.coarseNanos() - ageNanos;
    }

    public final ConnectionOwner owner() {
        return owner;
    }

    /** Replaces the owner by one of the same address. */
    public final void owner(ConnectionOwner next) {
        owner = next;
    }

    /** Its number among the {@link ConnectionIds}. */
    public final long id() {
        return id;
    }

    /** Its {@link #status} with an ID. */
    final ConnectionStatus listed() {
        id = ConnectionIds.assign(id);
        return status().withId(id);
    }

    /** Keeps the ID of the connection whose socket it takes over. */
    public final void inheritId(DownstreamConnection earlier) {
        id = earlier.id;
    }

    /** Begins with an accepted socket. Returns false when it cannot, as when the loop is about to end; nothing is left then. */
    public abstract boolean begin();

    /** Ends the connection as soon as what it carries is complete; soon when it carries nothing. */
    public abstract void drain();

    /** As {@link #drain}, for a client that has only just arrived. Its first request is still served. */
    public void drainNewClient() {
        drain();
    }

    /** As {@link #drain}, but only for a connection that carries requests. Others go on undisturbed. */
    public void endKeepAlive() {}

    /** Drains an HTTP connection whose listener would no longer admit its client. Others go on undisturbed. */
    public void recheckAdmission() {}

    /** A successor serves: sends the client there if that loses no request, and shortens nothing else. Called repeatedly. */
    public void drainForUpgrade() {}

    /** Whether {@link #drainForUpgrade} costs the successor a handshake. */
    protected boolean reconnectsWithTls() {
        return false;
    }

    /** Whether its next request is to be its last, because the node sends its clients elsewhere. */
    public final boolean endsKeepAlive() {
        return worker.endsKeepAlive() && !reconnectDelayed;
    }

    final boolean hasEnded() {
        return ended;
    }

    /** Follows {@link #drainForUpgrade} after the grace period: takes no further request. Called repeatedly. */
    public void refuseNewRequests() {}

    /** How much of its buffered request bodies the backends have taken. The client is silent meanwhile. */
    public long bufferedBytesSent() {
        return 0;
    }

    /** Whether a complete request waits for its response's body. The request's own timeouts limit that silence. */
    public boolean awaitsResponse() {
        return false;
    }

    public boolean overQuic() {
        return false;
    }

    /** Ends the connection now. */
    public abstract void abort();

    /** How it stands. */
    public abstract ConnectionStatus status();

    /** Reports nothing, so that a connection which does not override this is never shed. */
    @Override
    public void measure(Footprint footprint) {}

    @Override
    public void shed(HolderState state, long bytes) {
        abort();
    }

    /** When it was accepted, or took over from another one, by {@link Worker#coarseNanos}. */
    protected final long begunNanos() {
        return begunNanos;
    }

    protected final long ageNanos() {
        return worker.coarseNanos() - begunNanos;
    }

    /** The connection could not be registered with its loop, and so never had an event. */
    public final void neverBegan() {
        ended();
    }

    /** To be called by the subclass when nothing of the connection is left. */
    protected final void ended() {
        if (!ended) {
            ended = true;
            onEnded();
            owner.onConnectionEnded(worker, this);
        }
    }

    /** Called once, when the connection has ended. */
    protected void onEnded() {}
}
