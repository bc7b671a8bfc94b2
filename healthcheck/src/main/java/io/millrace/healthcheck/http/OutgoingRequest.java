package io.millrace.healthcheck.http;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request of {@link OutgoingHttp}. Threading: one thread; an interrupt cancels the exchange.
 *
 * <p>Errors: the message of an {@link IOException} is fit for a log. It names the proxy, and quotes no URL, header or body.
 * Its cause is the failure of the network, if there was one.
 */
@NullMarked
public final class OutgoingRequest {
    private final OutgoingHttp http;
    private final HttpRequest.Builder message;
    private final Duration timeout;
    private final long maxBytes;
    private List<Certificate> trusted = List.of();
    private @Nullable SSLContext tls;
    private boolean direct;
    private Duration connectTimeout = Duration.ofSeconds(5);

    OutgoingRequest(OutgoingHttp http, HttpRequest.Builder message, Duration timeout, long maxBytes) {
        this.http = http;
        this.message = message.copy();
        EnvironmentProxy.headers(message.build().uri()).forEach(this.message::setHeader);
        this.timeout = timeout;
        this.maxBytes = maxBytes;
    }

    /** Sets a header. Errors: an {@link IllegalArgumentException} may quote the value. */
    public OutgoingRequest header(String name, String value) {
        message.setHeader(name, value);
        return this;
    }

    public OutgoingRequest postJson(String body) {
        message.POST(HttpRequest.BodyPublishers.ofString(body));
        return header("Content-Type", "application/json");
    }

    /** Trusts only these CAs, or the system's if there are none. */
    public OutgoingRequest trusting(List<Certificate> cas) {
        trusted = cas;
        return this;
    }

    /** The alternative to {@link #trusting}, for example with a client certificate. Null for the default. */
    public OutgoingRequest tls(@Nullable SSLContext context) {
        tls = context;
        return this;
    }

    public OutgoingRequest withoutProxy() {
        direct = true;
        return this;
    }

    public OutgoingRequest connectTimeout(Duration limit) {
        connectTimeout = limit;
        return this;
    }

    /** Waits for the response headers. The caller reads the body as it arrives, and closes the response. */
    public OutgoingResponse open() throws IOException, InterruptedException {
        HttpRequest request = message.build();
        Server server = Server.of(request.uri(), direct, trusted, tls, connectTimeout);
        String route = direct ? "" : EnvironmentProxy.describe(request.uri());
        return new OutgoingResponse(http.acquire(server), request, route, timeout, maxBytes);
    }

    /** Waits for the whole response, which needs no closing. */
    public OutgoingResponse send() throws IOException, InterruptedException {
        try (OutgoingResponse response = open()) {
            response.buffer();
            return response;
        }
    }
}
