package io.millrace.proxy.lab.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.lab.state.Probe.Observer;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import javax.net.ssl.SSLException;
import tools.jackson.databind.node.ObjectNode;

/** What the Kubernetes controller remembers of earlier versions of its objects. */
final class IngressProbes {

    private static final String ROW = "Last usable certificate";

    private IngressProbes() {}

    static List<Probe> all() {
        return List.of(
                withApi("pair", IngressProbes::halfUpdatedSecret), withApi("settings", IngressProbes::earlierCookie));
    }

    private static Probe withApi(String name, Probe.Creator creator) {
        return new Probe(ROW, name, sample -> {
                    try {
                        return creator.create(sample);
                    } finally {
                        sample.lab.kubernetesUsers.arrive();
                    }
                })
                .beforeStart(sample -> sample.lab.kubernetesUsers.register());
    }

    private static Observer halfUpdatedSecret(Sample sample) {
        FakeApi api = sample.lab.kubernetes;
        String host = sample.id + ".test";
        String secret = Manifests.secret(sample.id, Certificates.ecdsa(host));
        api.apply(secret, ingress(sample, "", sample.expand("{ hosts: [ $ID.test ], secretName: $ID }")));
        Observer completesHandshake = node -> {
            try (Socket socket = new Socket(node.host, 443)) {
                return TlsClients.secure(socket, host).getSession().getPeerCertificates().length > 0;
            } catch (SSLException noCertificate) {
                return false;
            }
        };
        sample.await("the certificate", completesHandshake);
        ObjectNode renewed = Manifests.parse(Manifests.secret(sample.id, Certificates.ecdsa(host)));
        renewed.withObjectProperty("data")
                .set("tls.key", Manifests.parse(secret).at("/data/tls.key"));
        api.apply(renewed.toString());
        sample.await("the warning", node -> node.get("/status").toString().contains("last usable"));
        return completesHandshake;
    }

    private static Observer earlierCookie(Sample sample) throws IOException {
        FakeApi api = sample.lab.kubernetes;
        api.apply(
                Manifests.service(sample.id),
                Manifests.slice(sample.id, 8000, sample.expand("{ addresses: [ $A ] }, { addresses: [ $B ] }")),
                ingress(sample, "@affinity: cookie, @session-cookie-max-age: '60'", ""));
        sample.await("the route", node -> get(sample, node).status() == 200);
        WireResponse first = get(sample, sample.node());
        String cookie = "Cookie: " + first.fields().all("Set-Cookie").get(0).replaceFirst(";.*", "");
        api.apply(ingress(sample, "@affinity: cookie, @session-cookie-max-age: '7777'", ""));
        sample.await(
                "the change",
                node -> get(sample, node).fields().all("Set-Cookie").toString().contains("=7777"));
        return node -> {
            for (int i = 0; i < 30; i++) {
                WireResponse next = get(sample, node, cookie);
                assertThat(next.status()).isEqualTo(200);
                if (!next.text().equals(first.text())) {
                    return false;
                }
            }
            return true;
        };
    }

    private static WireResponse get(Sample sample, StateNode node, String... headers) throws IOException {
        try (RawClient client = Sample.patient(new Socket(node.host, 80))) {
            return client.exchange(sample.request("/", headers));
        }
    }

    /** In {@code annotations}, {@code @} stands for ingress-nginx's prefix. */
    private static String ingress(Sample sample, String annotations, String tls) {
        ObjectNode ingress = Manifests.parse(Manifests.object("Ingress", sample.id, sample.expand("""
                spec: { ingressClassName: millrace, tls: [ %s ], rules: [ { host: $ID.test, http: { paths: [
                  { path: /, pathType: Prefix, backend: { service: { name: $ID, port: { number: 80 } } } } ] } } ] }
                """.formatted(tls))));
        ingress.withObjectProperty("metadata")
                .set(
                        "annotations",
                        Manifests.parse("{ metadata: { " + annotations.replace("@", "nginx.ingress.kubernetes.io/")
                                        + " } }")
                                .get("metadata"));
        return ingress.toString();
    }
}
