package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.ReservedUpstreams;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Ties a backend connection to the one client connection that may use it, and to one client behind a proxy. It tracks how far its login has come. NTLM and
 * Negotiate authenticate the connection, so any other client would be served as this client's user.
 * A connection of a transparent pool carries its client's address.
 *
 * <p>Threading: the worker of both connections.
 */
@NullMarked
public final class PrivateUpstream implements ReservedUpstreams.Reserved {

    enum Login {
        /** The client has not sent credentials, or must send them again. */
        NONE,
        /** The backend has challenged the client's credentials and expects the next step on this connection. */
        HANDSHAKE,
        COMPLETE
    }

    private final PrivateUpstreams owner;
    private final UpstreamConnection connection;
    private Login login = Login.NONE;
    private boolean credentialsSent;
    private boolean pinned;

    /** The real client of its latest request. A login belongs to it, since a proxy sends many users over one connection. */
    Client user;

    long idleSinceNanos;

    PrivateUpstream(PrivateUpstreams owner, UpstreamConnection connection, boolean pinned, Client user) {
        this.user = user;
        this.pinned = pinned;
        this.owner = owner;
        this.connection = connection;
    }

    UpstreamConnection connection() {
        return connection;
    }

    Endpoint endpoint() {
        return connection.endpoint();
    }

    boolean belongsTo(Client client) {
        return Arrays.equals(user.addressText(), client.addressText());
    }

    Login login() {
        return login;
    }

    /** Whether the client's requests take it in place of balancing. A transparent connection needs a login for that. */
    boolean pinned() {
        return pinned;
    }

    public void onRequest(RequestHead request) {
        credentialsSent = request.connectionAuth();
        pinned |= credentialsSent;
    }

    public void onFinalResponse(ResponseHead response) {
        pinned |= response.connectionAuth();
        if (response.challengesConnection()) {
            login = credentialsSent ? Login.HANDSHAKE : Login.NONE;
        } else if (credentialsSent) {
            login = Login.COMPLETE;
        }
    }

    /** Keeps the connection for its client's next request. If this returns false, the caller closes it. */
    public boolean tryKeep() {
        return owner.tryAdd(this);
    }

    /** Does nothing if the connection is not idle. */
    public void leaveIdle() {
        owner.remove(this);
    }

    @Override
    public void closeIdle() {
        connection.closeIdle();
    }
}
