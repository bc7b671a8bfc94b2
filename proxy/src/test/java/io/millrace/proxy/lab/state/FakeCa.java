package io.millrace.proxy.lab.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.sun.net.httpserver.HttpExchange;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsFront;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.security.KeyFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import tools.jackson.databind.JsonNode;

/** An ACME CA without challenges. Unlike Pebble, it can be down for one name, also in the middle of an order. */
final class FakeCa {
    final String url;

    /** Requests about these names get 503. */
    final Set<String> down = ConcurrentHashMap.newKeySet();
    /** The CA goes down for each of these names when it has finalized its order. */
    final Set<String> downOnceFinalized = ConcurrentHashMap.newKeySet();

    private final List<String> orderedNames = new ArrayList<>();
    private final Map<Integer, String> chains = new HashMap<>();

    FakeCa(TlsFront front) {
        url = "https://" + front.address() + "/acme";
    }

    synchronized int orders(String name) {
        return Collections.frequency(orderedNames, name);
    }

    synchronized void serve(HttpExchange call) throws IOException {
        String[] path = call.getRequestURI().getPath().split("/", -1);
        String encoded = JsonApi.parse(new String(call.getRequestBody().readAllBytes(), UTF_8))
                .path("payload")
                .asString();
        JsonNode payload = JsonApi.parse(new String(Base64.getUrlDecoder().decode(encoded), UTF_8));
        call.getResponseHeaders().set("Replay-Nonce", "abcd");
        switch (path[2]) {
            case "directory", "nonce" ->
                sendJson(call, "", "{'newNonce':'@/nonce','newAccount':'@/account','newOrder':'@/new'}");
            case "account" -> sendJson(call, "/account", "{'status':'valid'}");
            case "new" -> {
                orderedNames.add(payload.at("/identifiers/0/value").asString());
                serveOrder(call, "order", orderedNames.size() - 1, payload);
            }
            default -> serveOrder(call, path[2], Integer.parseInt(path[3]), payload);
        }
    }

    private void serveOrder(HttpExchange call, String resource, int order, JsonNode payload) throws IOException {
        String name = orderedNames.get(order);
        if (down.contains(name)) {
            StateLab.respond(call, 503, "down");
        } else if (resource.equals("chain")) {
            call.getResponseHeaders().set("Content-Type", "application/pem-certificate-chain");
            StateLab.respond(call, 200, chains.get(order));
        } else {
            if (resource.equals("finalize")) {
                chains.put(
                        order,
                        assertDoesNotThrow(() -> issue(name, payload.get("csr").asString())));
                if (downOnceFinalized.remove(name)) {
                    down.add(name);
                }
            }
            sendJson(call, "/order/" + order, """
                    {'status':'%s','identifiers':[{'type':'dns','value':'%s'}],'authorizations':[],
                     'finalize':'@/finalize/%d','certificate':'@/chain/%d'}
                    """.formatted(
                            chains.containsKey(order) ? "valid" : "ready", name, order, order));
        }
    }

    private static String issue(String name, String csr) throws Exception {
        byte[] key = new PKCS10CertificationRequest(Base64.getUrlDecoder().decode(csr))
                .getSubjectPublicKeyInfo()
                .getEncoded();
        return Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, name)
                .publicKey(KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(key)))
                .buildIssuedBy(Certificates.authority())
                .getCertificatePathPEM();
    }

    private void sendJson(HttpExchange call, String location, String json) throws IOException {
        call.getResponseHeaders().set("Content-Type", "application/json");
        call.getResponseHeaders().set("Location", url + location);
        StateLab.respond(call, 200, json.replace('\'', '"').replace("@", url));
    }
}
