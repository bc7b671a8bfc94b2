package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A client of an HTTP API, with a bearer token or without. It trusts the CA of the tests. */
public record JsonApi(String url, @Nullable String token) {
    private static final HttpClient CLIENT = client();

    private static HttpClient client() {
        try {
            SSLContext tls = SSLContext.getInstance("TLS");
            tls.init(null, Certificates.authority().toTrustManagerFactory().getTrustManagers(), null);
            return HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .sslContext(tls)
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public HttpResponse<String> send(String method, String path, String contentType, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(Duration.ofSeconds(60))
                .header("Content-Type", contentType)
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (token != null) {
            request.header("Authorization", "Bearer " + token);
        }
        try {
            return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException("interrupted during " + method + " " + path, e);
        }
    }

    /** The body of a call that must succeed. */
    public String call(String method, String path, String json) {
        return body(send(method, path, "application/json", json));
    }

    public JsonNode get(String path) {
        return parse(call("GET", path, ""));
    }

    /** The status of a GET; 0 without a response. */
    public int status(String path) {
        try {
            return send("GET", path, "application/json", "").statusCode();
        } catch (UncheckedIOException noResponse) {
            return 0;
        }
    }

    /** Waits until {@code server} responds to a GET with 200. */
    public void awaitOk(String path, ChildProcess server) {
        Poll.until(() -> url + path + ": " + String.join("\n", server.lines()), () -> {
            assertThat(server.alive())
                    .withFailMessage(() -> "it has ended: " + String.join("\n", server.lines()))
                    .isTrue();
            return status(path) == 200;
        });
    }

    public static String body(HttpResponse<String> response) {
        assertThat(response.statusCode())
                .as("%s: %s", response.request(), response.body())
                .isBetween(200, 299);
        return response.body();
    }

    public static JsonNode parse(String json) {
        return new ObjectMapper().readTree(json);
    }
}
