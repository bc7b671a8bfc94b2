package io.millrace.proxy.lab.state;

import static io.millrace.proxy.lab.state.Probe.RESPOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.feature.policy.auth.TestSigner;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.state.Probe.Observer;
import java.io.IOException;
import java.net.SocketException;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** What a node has fetched from other servers. They are down except while they provide or withdraw it. */
final class SourceProbes {
    private static final TestSigner KEY = TestSigner.of("ES256", "first");
    private static final TestSigner NEXT_KEY = TestSigner.of("ES256", "next");
    private static final String ACME = "protocol: https, respond: { body: A }, tls: { acme: [ $ID.test ] }";

    private SourceProbes() {}

    static List<Probe> all() {
        return List.of(
                new Probe("ACME certificates", "certificate", SourceProbes::certificate)
                        .listener(ACME)
                        .removed()
                        .withdrawnBy(SourceProbes::renew),
                new Probe("Validated ACME orders", "order", SourceProbes::order)
                        .listener(ACME)
                        .beforeStart(sample -> sample.lab.ca.downOnceFinalized.add(host(sample)))
                        .removed()
                        .observableOnce(),
                new Probe("Downloaded JWT keys", "jwt", sample -> fetched(sample, accepts(sample, KEY)))
                        .listener(RESPOND + ", auth: { jwt: { issuer: me, audience: shop, keys: '$SOURCE/keys' } }")
                        .beforeStart(sample -> sample.published = TestSigner.jwks(KEY))
                        .removed()
                        .edited("/keys", "/wrong")
                        .withdrawnBy(sample -> {
                            sample.published = TestSigner.jwks(NEXT_KEY);
                            fetched(sample, accepts(sample, NEXT_KEY));
                        }),
                new Probe("Discovered endpoints", "consul", sample -> fetched(sample, reaches(sample, "A")))
                        .pool("discovery: { consul: { service: shop, server: '$SOURCE' } }")
                        .beforeStart(sample -> register(sample, "$A"))
                        .removed()
                        .edited("shop", "wrong")
                        .withdrawnBy(sample -> {
                            register(sample, "$B");
                            fetched(sample, reaches(sample, "B"));
                        }),
                new Probe("Addresses of host names", "name", sample -> resolved(sample, "A"))
                        .pool("endpoints: [ '$ID.test:8000' ]")
                        .beforeStart(sample -> sample.lab.names.knows(host(sample), sample.expand("$A")))
                        .removed()
                        .edited("test:", "wrong.test:")
                        .withdrawnBy(sample -> {
                            sample.lab.names.knows(host(sample), sample.expand("$B"));
                            resolved(sample, "B");
                        }),
                new Probe("Kubernetes objects", "ingress", SourceProbes::deletedIngress));
    }

    private static String host(Sample sample) {
        return sample.id + ".test";
    }

    private static Observer fetched(Sample sample, Observer observer) {
        sample.await("the node has read the source", observer);
        sample.published = null;
        return observer;
    }

    private static Observer accepts(Sample sample, TestSigner key) {
        String header = "Authorization: Bearer " + key.token(TestSigner.claims(""));
        return node -> sample.get(node, "/", header).status() == 200;
    }

    /** Two requests, in case the pool has both backends. */
    private static Observer reaches(Sample sample, String backend) {
        return node -> {
            boolean first = sample.isServedBy(backend, node);
            return first || sample.isServedBy(backend, node);
        };
    }

    private static void register(Sample sample, String address) {
        sample.published = sample.expand("[{\"Service\":{\"Address\":\"" + address + "\",\"Port\":8000}}]");
    }

    private static Observer resolved(Sample sample, String backend) {
        sample.await("the name is resolved", reaches(sample, backend));
        sample.lab.names.fails(host(sample));
        return reaches(sample, backend);
    }

    private static Observer certificate(Sample sample) throws IOException {
        sample.await("a certificate", node -> served(sample, node) != null);
        sample.lab.ca.down.add(host(sample));
        sample.await(
                "the same certificate", node -> Objects.equals(served(sample, node), served(sample, sample.node())));
        Certificate first = served(sample, sample.node());
        return node -> Objects.equals(first, served(sample, node));
    }

    private static void renew(Sample sample) throws IOException {
        Certificate old = served(sample, sample.node());
        sample.lab.ca.down.remove(host(sample));
        sample.post("/certificates/renew", "{'name':'$ID.test'}");
        sample.await("a new certificate", node -> !Objects.equals(old, served(sample, node)));
        sample.lab.ca.down.add(host(sample));
    }

    private static Observer order(Sample sample) {
        FakeCa ca = sample.lab.ca;
        sample.await("a finalized order", node -> ca.down.contains(host(sample)));
        int orders = ca.orders(host(sample));
        return node -> {
            assertThat(served(sample, node)).isNull();
            ca.down.remove(host(sample));
            node.await("a certificate", polling -> served(sample, node) != null);
            return ca.orders(host(sample)) == orders;
        };
    }

    private static @Nullable Certificate served(Sample sample, StateNode node) throws IOException {
        try (SSLSocket socket = sample.connectWithTls(node)) {
            return socket.getSession().getPeerCertificates()[0];
        } catch (SSLException | SocketException refused) {
            return null;
        }
    }

    /** One of two is deleted during the outage, so only a node that has not listed them again has both. */
    private static Observer deletedIngress(Sample sample) {
        FakeApi api = sample.lab.kubernetes;
        api.apply(
                Manifests.object("IngressClass", "millrace", "spec: { controller: millrace.io/controller }"),
                Manifests.service("shop"),
                Manifests.slice("shop", 8000, sample.expand("{ addresses: [ $A ] }")),
                ingress("stays"),
                ingress("deleted"));
        JsonApi site = new JsonApi("http://" + sample.node().host, null);
        sample.await("both routes", node -> site.status("/stays") == 200 && site.status("/deleted") == 200);
        sample.lab.kubernetesUsers.arriveAndAwaitAdvance();
        api.fail(".*", 503);
        api.delete(ingress("deleted"));
        return node -> {
            assertThat(site.status("/stays")).isEqualTo(200);
            return site.status("/deleted") == 200;
        };
    }

    private static String ingress(String name) {
        return Manifests.object("Ingress", name, """
                spec: { ingressClassName: millrace, rules: [ { http: { paths: [
                  { path: /%s, pathType: Exact, backend: { service: { name: shop, port: { number: 80 } } } } ] } } ] }
                """.formatted(name));
    }
}
