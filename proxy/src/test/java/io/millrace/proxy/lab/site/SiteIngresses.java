package io.millrace.proxy.lab.site;

import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Pace;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** The Kubernetes objects of the site. */
final class SiteIngresses implements Closeable {

    private final FakeApi api = new FakeApi(6443);

    SiteIngresses() throws IOException {
        String endpoints = Backend.ALL.stream()
                .map(name -> "{ addresses: [ %s ], zone: %s }".formatted(Backend.host(name), name.charAt(0)))
                .collect(Collectors.joining(", "));
        api.apply(
                Manifests.object("IngressClass", "millrace", "spec: { controller: millrace.io/controller }"),
                Manifests.service("stock", "millrace.io/backup-zones: b"),
                Manifests.slice("stock", Backend.PORT, endpoints),
                ingress("stock", "/stock"));
    }

    private static String ingress(String name, String path) {
        return Manifests.object("Ingress", name, """
                spec: { ingressClassName: millrace, rules: [ { http: { paths: [
                  { path: %s, pathType: Prefix, backend: { service: { name: stock, port: { number: 80 } } } } ] } } ] }
                """.formatted(path));
    }

    /** Changes a route that nobody uses, so that updates overlap every other event. */
    Void change(BooleanSupplier goOn) {
        for (int revision = 0; goOn.getAsBoolean(); revision++) {
            api.apply(ingress("changing", "/changing/" + revision));
            Pace.pause(Duration.ofMillis(500));
        }
        return null;
    }

    @Override
    public void close() {
        api.close();
    }
}
