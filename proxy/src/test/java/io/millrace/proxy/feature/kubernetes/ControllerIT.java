package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.CLASS;
import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.grant;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/** A node that follows a {@link FakeApi}. */
class ControllerIT {

    /** Port 0 is that of the listener web. */
    private static final String EDGE = gateway("edge", "{ name: http, port: 0, protocol: HTTP }");

    private static final String APP =
            httpRoute("app", "a.test", "{ backendRefs: [ { name: app, namespace: other, port: 80 } ] }");
    private static final String GRANT = grant("other", "HTTPRoute", "Service");
    private static final String GET = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n";

    private FakeApi api;
    private RecordingBackend app;
    private TestNode node;

    @BeforeEach
    void createObjects() throws IOException {
        api = new FakeApi();
        app = RecordingBackend.start(BackendScript.http(
                request -> Answers.ok(String.valueOf(request.fields().all("X-Text")))));
        api.apply(
                CLASS,
                EDGE,
                GRANT,
                APP,
                service("other/app"),
                slice("other/app", Integer.parseInt(app.address().replaceFirst(".*:", ""))));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        app.close();
        api.close();
    }

    private String file(String listenerKeys) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, %s } ]
                kubernetes: { server: "%s", ingress: { listeners: web } }
                """.formatted(listenerKeys, api.url());
    }

    private NodeKubernetes part() {
        return node.node().context().part(NodeKubernetes.class);
    }

    private int status() {
        try {
            return node.exchange(GET).status();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitReason(String manifest, String reason) {
        Await.until(
                Duration.ofSeconds(20),
                () -> reason + " in " + api.get(manifest),
                () -> api.get(manifest).findValuesAsString("reason").contains(reason));
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aDeletedGrantEndsAccessOnAnOpenConnection() throws Exception {
        node = TestNode.start(file(""));
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(GET).status()).isEqualTo(200);
            awaitReason(APP, "ResolvedRefs");
            api.delete(GRANT);
            awaitReason(APP, "RefNotPermitted");
            assertThat(client.exchange(GET).status()).isEqualTo(500);
        }
        Await.until(
                "an Event",
                () -> api.events().equals(List.of("app: no ReferenceGrant allows the use of Service other/app")));
        assertThat(api.statusWrites())
                .as("the class, the Gateway, and the route twice")
                .isEqualTo(4);
    }

    @Test
    void textFromAnObjectStaysText() throws Exception {
        String text = "${PATH} %{client} %% $host";
        api.apply(APP.replace(
                "backendRefs",
                "filters: [ { type: RequestHeaderModifier, requestHeaderModifier: { set: [ { name: X-Text, value: '"
                        + text + "' } ] } } ], backendRefs"));
        node = TestNode.start(file(""));
        assertThat(node.exchange(GET).text()).isEqualTo("[" + text + "]");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void itIsUnreadyUntilEveryListArrivesAndThenOutlivesTheServer() throws Exception {
        api.fail(".*/secrets", 403);
        node = TestNode.start(file(""));
        assertThat(part().unreadyReason()).contains("Secret", "403");
        assertThat(status()).isEqualTo(503);
        api.fail("", 0);
        Await.until("ready", () -> part().unreadyReason() == null);
        assertThat(status()).isEqualTo(200);

        api.fail(".*/httproutes", 404);
        Await.until("a problem", () -> part().report().problem() != null);
        api.delete(APP);
        assertThat(status()).isEqualTo(200);
        assertThat(part().unreadyReason()).isNull();
        api.fail("", 0);
        Await.until("the deletion", () -> status() == 404 && part().report().problem() == null);
    }

    @Test
    void crdsMayBeInstalledLater() throws Exception {
        api.fail("/apis/gateway.*", 404);
        node = TestNode.start(file("respond: { status: 418 }"));
        assertThat(part().unreadyReason()).isNull();
        assertThat(status()).isEqualTo(418);
        api.fail("", 0);
        Await.until("the route", () -> status() == 200);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aReloadKeepsTheRoutesAndNeedsTheServerOnlyForANewController() throws Exception {
        node = TestNode.start(file(""));
        api.fail(".*", 503);
        node.reload(file("response-headers: { set: { X-New: a } }"));
        assertThatThrownBy(() -> node.reload(file("").replace("ingress:", "class: b, ingress:")))
                .hasMessageContaining("503");
        WireResponse response = node.exchange(GET);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.fields().has("X-New")).isTrue();
        node.reload(file("respond: { status: 418 }").replaceFirst("kubernetes.*", ""));
        assertThat(status()).isEqualTo(418);
        assertThat(part().report()).isNull();
    }

    @Test
    @Tag("kubernetes")
    @ExpectedLog("kubernetes: ")
    void aPortInUseFailsAloneUntilItIsFree() throws Exception {
        String second;
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            second = gateway("second", "{ name: http, protocol: HTTP, port: " + taken.getLocalPort() + " }");
            api.apply(second);
            node = TestNode.start(file(""));
            awaitReason(second, "PortUnavailable");
            assertThat(status()).isEqualTo(200);
        }
        awaitReason(second, "Programmed");
    }

    @Test
    void aRefusedStatusHoldsUpNoOther() throws Exception {
        api.fail(".*/edge/status", 422);
        node = TestNode.start(file(""));
        awaitReason(APP, "Accepted");
        Await.until(
                Duration.ofSeconds(10),
                () -> "a problem with the Gateway in " + part().report().statusProblem(),
                () -> String.valueOf(part().report().statusProblem()).contains("Gateway shop/edge"));
    }

    @Test
    void anObjectWithDeepOrLongFieldsHoldsUpNoOther() throws Exception {
        node = TestNode.start(file(""));
        ObjectNode odd = Manifests.parse(gateway("odd", "").replace("millrace", "foreign"));
        odd.withObject("/spec").put("a".repeat(60_000), "");
        odd.withObject("/metadata")
                .putRawValue("managedFields", new RawValue("{\"f:a\":".repeat(9_000) + "{}" + "}".repeat(9_000)));
        // A later write of its status would announce the Gateway again.
        awaitReason(EDGE, "Programmed");
        api.announce("ADDED", odd);
        api.announce("DELETED", Manifests.parse(EDGE));
        Await.until("the next event of that watch", () -> status() == 404);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void theChangesOfAnOutageAreAppliedTogether() throws Exception {
        node = TestNode.start(file(""));
        api.fail(".*/(services|endpointslices|httproutes|secrets)", 503);
        Await.until(
                "the outage",
                () -> Stream.of(ObjectKind.SERVICE, ObjectKind.ENDPOINT_SLICE, ObjectKind.HTTP_ROUTE)
                        .allMatch(api::hasRefused));
        api.apply(
                service("other/next"),
                slice("other/next", Integer.parseInt(app.address().replaceFirst(".*:", ""))),
                APP.replace("app, namespace", "next, namespace"));
        api.delete(service("other/app"));
        api.fail(".*/secrets", 403);
        Await.until("the new Service, although one kind still fails", () -> {
            boolean moved = node.node().inForce().config().pools().stream()
                    .anyMatch(pool -> pool.name().equals("other.next.80"));
            assertThat(status()).isEqualTo(200);
            return moved;
        });
    }
}
