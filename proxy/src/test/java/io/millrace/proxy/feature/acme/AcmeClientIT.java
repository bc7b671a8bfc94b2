package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a CA may do and Pebble does not, against a stub on loopback. */
class AcmeClientIT {
    private static final String PROBLEM = "application/problem+json";
    private static final String JSON = "application/json";

    private final List<String> orders = new CopyOnWriteArrayList<>();
    private HttpServer ca;
    private String base;

    @BeforeEach
    void start() throws IOException {
        ca = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        base = "http://127.0.0.1:" + ca.getAddress().getPort();
        String directory = """
                {"newNonce":"BASE/nonce","newAccount":"BASE/account","newOrder":"BASE/order","renewalInfo":"BASE/ari"}""";
        ca.createContext("/directory", call -> respond(call, 200, JSON, directory.replace("BASE", base)));
        ca.createContext("/account", call -> {
            call.getResponseHeaders().add("Location", base + "/account/1");
            respond(call, 200, JSON, "{\"status\":\"valid\"}");
        });
        ca.start();
    }

    @AfterEach
    void stop() {
        ca.stop(0);
    }

    private static void respond(HttpExchange call, int status, String type, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        call.getResponseHeaders().add("Content-Type", type);
        call.getResponseHeaders().add("Replay-Nonce", "abcd");
        try (call) {
            call.sendResponseHeaders(status, bytes.length);
            call.getResponseBody().write(bytes);
        }
    }

    private static String problem(String type) {
        return "{\"type\":\"urn:ietf:params:acme:error:" + type + "\",\"detail\":\"no\"}";
    }

    private OrderException failedOrder(@Nullable X509Certificate replaces) {
        AcmeConfig config =
                new AcmeConfig(URI.create(base + "/directory"), null, List.of(), null, List.of(Challenge.Type.HTTP_01));
        AcmeCa.OrderRequest request = new AcmeCa.OrderRequest("a.test", AccountKey.generate(0), replaces, 0);
        return catchThrowableOfType(
                OrderException.class,
                () -> new AcmeClient(config, new OutgoingHttp(), name -> null).order(request, challenge -> {}));
    }

    @Test
    void ordersWithoutReplacesOnceTheCaHasRefusedIt() throws Exception {
        ca.createContext("/order", call -> {
            String payload = new ObjectMapper()
                    .readTree(call.getRequestBody())
                    .path("payload")
                    .asText();
            orders.add(new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8));
            respond(call, 409, PROBLEM, problem(orders.size() == 1 ? "alreadyReplaced" : "rejectedIdentifier"));
        });
        byte[] issuerKeyId = {0x30, 6, (byte) 0x80, 4, 1, 2, 3, 4};
        OrderException failure = failedOrder(Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "a.test")
                .addExtensionOctetString("2.5.29.35", false, issuerKeyId)
                .buildIssuedBy(Certificates.authority())
                .getCertificate());
        assertThat(orders).extracting(order -> order.contains("replaces")).containsExactly(true, false);
        assertThat(failure).hasMessage("the CA refuses: no (rejectedIdentifier)");
        assertThat(failure.counted()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"429, rateLimited", "503, serverInternal", "503,"})
    void keepsTheRetryAfterOfAnError(int status, @Nullable String type) {
        ca.createContext("/order", call -> {
            call.getResponseHeaders().add("Retry-After", "Tue, 01 Jan 2030 00:00:00 GMT");
            respond(call, status, type == null ? "text/html" : PROBLEM, problem(String.valueOf(type)));
        });
        assertThat(Instant.ofEpochMilli(failedOrder(null).retryAfterMillis())).isEqualTo("2030-01-01T00:00:00Z");
    }

    @Test
    void refusesAHugeResponse() {
        ca.createContext("/order", call -> respond(call, 201, JSON, " ".repeat(1 << 20)));
        assertThat(failedOrder(null)).hasMessageContaining("larger than 64 KiB");
    }

    @Test
    void anUnreachableCaDoesNotCountAsARefusal() throws IOException {
        base = "http://127.0.0.1:" + ReservedPort.next();
        OrderException failure = failedOrder(null);
        assertThat(failure).hasMessageStartingWith("cannot reach the CA");
        assertThat(failure.counted()).isFalse();
    }
}
