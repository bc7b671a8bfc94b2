package io.millrace.healthcheck.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.apache.hc.client5.http.ClientProtocolException;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.MalformedChunkCodingException;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.TruncatedChunkException;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.HttpClientConnection;
import org.apache.hc.core5.http.io.HttpResponseInformationCallback;
import org.apache.hc.core5.http.io.entity.InputStreamEntity;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.NullMarked;

/** One try of a request at one address, as HttpClient's context. Threading: one thread; any thread may cancel it. */
@NullMarked
final class Attempt extends HttpClientContext {
    /** A proxy's refusal of CONNECT. */
    static final class TunnelException extends IOException {
        private static final long serialVersionUID = 1L;

        final int status;

        TunnelException(int status) {
            super("status " + status + " for CONNECT");
            this.status = status;
        }
    }

    /** Completes just before the request is sent. Failing it cancels the attempt. */
    final CompletableFuture<HttpClientConnection> ready = new CompletableFuture<>();

    private final Server server;
    private final InetSocketAddress address;
    private final HttpRequest request;
    private final HttpUriRequestBase message;
    private boolean connected;

    Attempt(Server server, InetSocketAddress address, HttpRequest request, byte[] body) {
        this.server = server;
        this.address = address;
        this.request = request;
        // HttpClient logs the path, which may be a webhook's secret, so Sender sets it afterwards.
        message = new HttpUriRequestBase(
                request.method(), URI.create(server.scheme() + "://" + server.hostHeader() + "/"));
        copyHeaders(message, "(?!proxy-|(host|content-length|transfer-encoding)$).*");
        if (server.proxy() != null && !server.secure()) {
            copyHeaders(message, "proxy-.*");
        }
        if (request.bodyPublisher().isPresent()) {
            // A stream is written in small parts. The JDK keeps a direct buffer as large as a thread's largest write.
            message.setEntity(new InputStreamEntity(new ByteArrayInputStream(body), body.length, null));
        }
        cancelOnFailureOf(ready);
    }

    private void copyHeaders(ClassicHttpRequest to, String names) {
        request.headers().map().forEach((name, values) -> {
            if (name.toLowerCase(Locale.ROOT).matches(names)) {
                values.forEach(value -> to.addHeader(name, value));
            }
        });
    }

    void cancelOnFailureOf(CompletableFuture<?> step) {
        var unused = step.whenComplete((result, failure) -> {
            if (failure != null) {
                message.cancel();
            }
        });
    }

    /** It includes the address, so that the pool offers no connection to another one. */
    HttpRoute route() {
        String name = server.host().replaceAll("^\\[|[\\].]$", "");
        return server.proxy() == null
                ? new HttpRoute(
                        new HttpHost(server.scheme(), address.getAddress(), name, server.port()), null, server.secure())
                : new HttpRoute(
                        new HttpHost(server.scheme(), name, server.port()),
                        null,
                        new HttpHost("http", address.getAddress(), address.getHostString(), address.getPort()),
                        server.secure());
    }

    void onConnected() {
        connected = true;
        if (message.isCancelled()) {
            // The cancellation came before there was a socket to close.
            throw new IllegalStateException("cancelled");
        }
    }

    boolean sent() {
        return ready.isDone() && !ready.isCompletedExceptionally();
    }

    /** Waits for the response headers. */
    ClassicHttpResponse execute(ServerClient client) throws IOException {
        try {
            return client.http.executeOpen(null, message, this);
        } catch (IOException | IllegalStateException failed) {
            if (ready.isCompletedExceptionally() || failed instanceof SocketTimeoutException) {
                throw new HttpTimeoutException("connect");
            }
            throw connected || sent() ? withoutQuotes(failed) : (IOException) new ConnectException().initCause(failed);
        }
    }

    /** The parser's exceptions quote the response, which may repeat a secret of the request. */
    static IOException withoutQuotes(Exception failed) {
        if (failed instanceof ClientProtocolException
                || failed instanceof MessageConstraintException
                || (failed instanceof MalformedChunkCodingException && !(failed instanceof TruncatedChunkException))) {
            return new ProtocolException();
        }
        return failed instanceof IOException network ? network : new IOException(failed);
    }

    /** HttpClient's last step before the connection, and the only one that also sees CONNECT. */
    static final class Sender extends HttpRequestExecutor {
        @Override
        public ClassicHttpResponse execute(
                ClassicHttpRequest message,
                HttpClientConnection connection,
                HttpResponseInformationCallback upgrades,
                HttpContext context)
                throws IOException, HttpException {
            Attempt attempt = (Attempt) context;
            boolean tunnel = message.getMethod().equals("CONNECT");
            if (tunnel) {
                attempt.copyHeaders(message, "proxy-.*");
            } else if (attempt.ready.complete(connection)) {
                URI url = URI.create(attempt.request.uri().toASCIIString());
                message.setPath((url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                        + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()));
            } else {
                throw new SocketTimeoutException();
            }
            ClassicHttpResponse response = super.execute(message, connection, null, context);
            if (tunnel && response.getCode() != 200) {
                // HttpClient would return it as the server's response.
                throw new TunnelException(response.getCode());
            }
            return response;
        }
    }
}
