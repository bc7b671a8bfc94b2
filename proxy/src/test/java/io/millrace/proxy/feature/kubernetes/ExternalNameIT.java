package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.NameServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("discovery")
@ExtendWith(OwnNetwork.class)
class ExternalNameIT {
    @Test
    void thePoolFollowsDnsButNotToLoopback() throws Exception {
        assertThat(new ProcessBuilder("ip", "address", "add", "192.0.2.1/24", "dev", "lo")
                        .start()
                        .waitFor())
                .isZero();
        HttpServer target = HttpServer.create(new InetSocketAddress(80), 0);
        target.createContext("/", exchange -> {
            exchange.getResponseHeaders()
                    .add("X-At", exchange.getLocalAddress().getAddress().getHostAddress());
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        target.start();
        try (FakeApi api = new FakeApi();
                NameServer dns = new NameServer(1);
                TestNode node = TestNode.start("""
                        dns: { servers: [ "%s" ], max-ttl: 1s }
                        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http } ]
                        kubernetes: { server: "%s", ingress: { listeners: web }, external-names: "*.test" }
                        """.formatted(dns.address(), api.url()))) {
            dns.knows("x.test", "192.0.2.1");
            api.apply(
                    Ingresses.CLASS,
                    object("Service", "app", "spec: { type: ExternalName, externalName: x.test }"),
                    ingress("app", "a.test", "", "Prefix / app").replace("\"name\":\"http\"", "number: 80"));
            Await.until("the first address", () -> get(node).equals("204 [192.0.2.1]"));

            api.apply(Manifests.service("other"), ingress("other", "b.test", "", "Prefix / other"));
            Await.until("another pool", () -> node.meters().contains("shop.other.80"));
            assertThat(get(node)).isEqualTo("204 [192.0.2.1]");
            dns.knows("x.test", "127.0.0.1");
            Await.until("no address", () -> get(node).equals("503 []"));
            dns.knows("x.test", "127.0.0.1", "192.0.2.2");
            Await.until("the second address", () -> get(node).equals("204 [192.0.2.2]"));
        } finally {
            target.stop(0);
        }
    }

    private static String get(TestNode node) {
        try {
            WireResponse response = node.exchange("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n");
            assertThat(response.fields().all("X-At")).doesNotContain("127.0.0.1");
            return response.status() + " " + response.fields().all("X-At");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
