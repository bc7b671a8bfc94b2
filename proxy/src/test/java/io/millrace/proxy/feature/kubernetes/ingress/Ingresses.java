package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.Manifests;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Manifests of Ingresses. */
public final class Ingresses {

    public static final String CLASS =
            "{ kind: IngressClass, metadata: { name: millrace }, spec: { controller: millrace.io/controller } }";

    private Ingresses() {}

    /** Annotations are {@code NAME=VALUE; ...} without their prefix, and each path is {@code TYPE PATH SERVICE}. */
    public static String ingress(String name, String host, String annotations, String... paths) {
        String entries = Stream.of(paths)
                .map(path -> path.split(" ", -1))
                .map(parts ->
                        "{ pathType: %s, path: '%s', backend: %s }".formatted(parts[0], parts[1], backend(parts[2])))
                .collect(Collectors.joining(", "));
        var object = Manifests.parse(Manifests.object(
                "Ingress",
                name,
                "spec: { ingressClassName: millrace, rules: [ { host: '%s', http: { paths: [ %s ] } } ] }"
                        .formatted(host, entries)));
        Stream.of(annotations.split("; "))
                .filter(each -> !each.isEmpty())
                .map(each -> each.split("=", 2))
                .forEach(pair -> object.withObject("/metadata/annotations")
                        .put((pair[0].contains("/") ? "" : "nginx.ingress.kubernetes.io/") + pair[0], pair[1]));
        return object.toString();
    }

    public static String secret(String name, String key, String value) {
        return Manifests.object("Secret", name, "data: { " + key + ": '" + Manifests.base64(value) + "' }");
    }

    public static String backend(String service) {
        return "{ service: { name: " + service + ", port: { name: http } } }";
    }

    public static String withSpec(String members, String ingress) {
        return ingress.replace("\"spec\":{", "\"spec\":{ " + members + ", ");
    }
}
