package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.ObjectMapper;

/** What a CA may do and Pebble does not, against a stub on loopback. */
class AcmeClientIT {
    private static final String PROBLEM = "application/problem+json";
    private static final String JSON = "application/json";

    private final List<String> orders = new CopyOnWriteArrayList<>();
    private final List<AccountKey> registered = new ArrayList<>();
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
        ca.createContext("/nonce", call -> {
            try (call) {
                call.getResponseHeaders().add("Replay-Nonce", "abcd");
                call.sendResponseHeaders(200, -1);
            }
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

    private static String payload(HttpExchange call) throws IOException {
        String payload = new ObjectMapper()
                .readTree(call.getRequestBody())
                .path("payload")
                .asString();
        return new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8);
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
                () -> new AcmeClient(config, new OutgoingHttp(), name -> null)
                        .order(request, account -> {}, challenge -> {}));
    }

    @Test
    void ordersWithoutReplacesOnceTheCaHasRefusedIt() throws Exception {
        ca.createContext("/order", call -> {
            orders.add(payload(call));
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

    /**
     * Sends these responses in turn, and then repeats the last. Each is JSON with single quotes, PEM, or a status with
     * the type of an error. Returns the payloads of the requests.
     */
    private List<String> script(String path, String... responses) {
        List<String> requests = new CopyOnWriteArrayList<>();
        ca.createContext(path, call -> {
            String next = responses[Math.min(requests.size(), responses.length - 1)];
            requests.add(payload(call));
            call.getResponseHeaders().add("Location", base + path + "/1");
            if (Character.isDigit(next.charAt(0))) {
                respond(call, Integer.parseInt(next.substring(0, 3)), PROBLEM, problem(next.substring(4)));
            } else if (next.startsWith("{")) {
                respond(call, 200, JSON, next.replace('\'', '"').replace("BASE", base));
            } else {
                respond(call, 200, "application/pem-certificate-chain", next);
            }
        });
        return requests;
    }

    private static String orderThatIs(String status) {
        return "{'status':'" + status + "','authorizations':['BASE/authz'],'finalize':'BASE/finalize',"
                + "'identifiers':[{'type':'dns','value':'a.test'}],'certificate':'BASE/cert'}";
    }

    private static String challengeThatIs(String status, boolean failed) {
        return "{'type':'http-01','url':'BASE/challenge','token':'abcd','status':'" + status + "'"
                + (failed ? ",'error':" + problem("connection") : "") + "}";
    }

    private static String pendingWith(String challenge) {
        return "{'status':'pending','challenges':[" + challenge + "]}";
    }

    private AcmeClient client() {
        AcmeConfig config = new AcmeConfig(
                URI.create(base + "/directory"),
                "ops@a.test",
                List.of(),
                new AcmeConfig.ExternalAccount("customer", "A".repeat(44)),
                List.of(Challenge.Type.HTTP_01));
        return new AcmeClient(config, new OutgoingHttp(), name -> null);
    }

    private String order(AccountKey account) throws OrderException {
        return client().order(new AcmeCa.OrderRequest("a.test", account, null, 0), registered::add, challenge -> {});
    }

    private AcmeCa.Progress poll(PendingOrder order) throws OrderException {
        return client().poll("a.test", AccountKey.generate(0).withUrl(base + "/account/1"), order);
    }

    @Test
    void registersWithTheBindingThatALookUpLacksAndThenUsesTheUrl() throws Exception {
        ca.removeContext("/account");
        List<String> requests = script("/account", "400 externalAccountRequired", "{'status':'valid'}");
        script("/order", orderThatIs("ready"));
        script("/authz", "{'status':'valid'}");

        order(AccountKey.generate(0));
        order(registered.get(0));

        assertThat(requests)
                .allMatch(request -> request.contains("mailto:ops@a.test"))
                .extracting(request -> request.contains("externalAccountBinding"))
                .containsExactly(false, true);
    }

    @Test
    void looksUpTheAccountWithoutTheContactIfTheCaRefusesThat() throws Exception {
        ca.removeContext("/account");
        List<String> requests = script("/account", "400 malformed", "{'status':'valid'}");
        script("/order", orderThatIs("ready"));
        script("/authz", "{'status':'valid'}");

        order(AccountKey.generate(0));

        assertThat(requests).hasSize(2).endsWith("{\"onlyReturnExisting\":true}");
    }

    @Test
    void replacesAnAccountUrlThatTheCaHasForgotten() throws Exception {
        script("/order", "400 accountDoesNotExist", orderThatIs("ready"));
        script("/authz", "{'status':'valid'}");

        order(AccountKey.generate(0).withUrl(base + "/account/0"));

        assertThat(registered).extracting(AccountKey::url).containsExactly(base + "/account/1");
    }

    @ParameterizedTest
    @CsvSource({"pending", "invalid"})
    void reportsTheErrorOfAChallengeWhoseAuthorizationStaysPending(String status) {
        script("/order", orderThatIs("pending"));
        script("/authz", pendingWith(challengeThatIs("pending", false)), pendingWith(challengeThatIs(status, true)));
        script("/challenge", challengeThatIs("processing", false));

        assertThat(failedOrder(null)).hasMessage("http-01 failed: no");
    }

    @Test
    @Tag("acme")
    void aValidationOutlastsAnOverloadedCaAndItsRetries() throws Exception {
        String fresh = pendingWith(challengeThatIs("pending", false));
        script("/order", orderThatIs("pending"));
        script("/authz", fresh, fresh, pendingWith(challengeThatIs("processing", true)), "{'status':'valid'}");
        List<String> triggers = script("/challenge", "503 rateLimited", challengeThatIs("processing", false));

        assertThat(order(AccountKey.generate(0))).isEqualTo(base + "/order/1");
        assertThat(triggers).hasSize(2);
    }

    @Test
    void anOrderIsFinalizedOnceAlthoughAPollAndTheDownloadFail() throws Exception {
        X509Bundle issued = Certificates.ecdsa("a.test");
        PendingOrder order = new PendingOrder(
                base + "/order/1",
                AcmeKeys.base64(issued.getKeyPair().getPrivate().getEncoded()),
                AcmeKeys.base64(issued.getKeyPair().getPublic().getEncoded()),
                1,
                0,
                0);
        script("/order", orderThatIs("ready"), "503 rateLimited", orderThatIs("processing"), orderThatIs("valid"));
        List<String> finalized = script("/finalize", orderThatIs("processing"));
        script("/cert", "503 rateLimited", issued.getCertificatePEM());

        AcmeCa.Waiting overloaded = new AcmeCa.Waiting("the CA refuses: no (rateLimited)", 0);
        assertThat(List.of(poll(order), poll(order), poll(order)))
                .containsExactly(overloaded, new AcmeCa.Waiting("the order is still processing", 0), overloaded);
        assertThat(((AcmeCa.Done) poll(order)).certificate().leaf()).isEqualTo(issued.getCertificate());
        assertThat(finalized).hasSize(1);
    }

    @Test
    void anOrderEndsIfItIsUnknownInvalidOrExpired() {
        script(
                "/order",
                "404 malformed",
                orderThatIs("invalid"),
                "{'status':'processing','expires':'2020-01-01T00:00:00Z'}");
        PendingOrder order = PendingOrder.withNewKey(base + "/order/1", 1, 0);

        for (String reason : List.of("malformed", "invalid", "expired")) {
            assertThat(catchThrowableOfType(OrderException.class, () -> poll(order)))
                    .hasMessageContaining(reason);
        }
    }
}
