package io.millrace.proxy.lab.kubernetes;

/** The manifests of a tenant in the namespace {@code shop}. */
final class Shop {
    static final String NAMESPACE = "shop";
    static final String HOST = "shop.test";

    /** A route to a Service of the namespace {@code stock}, with a second parent that is not Millrace's. */
    static final String GATEWAY = """
            apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: { name: shop }
            spec:
              gatewayClassName: millrace
              listeners:
                - { name: shared, port: 80, protocol: HTTP }
                - { name: own, port: 8080, protocol: HTTP }
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: { name: stock }
            spec:
              parentRefs: [ { name: shop }, { name: foreign } ]
              hostnames: [ stock.test ]
              rules: [ { backendRefs: [ { name: stock, namespace: stock, port: 80 } ] } ]
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: ReferenceGrant
            metadata: { name: shop, namespace: stock }
            spec:
              from: [ { group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop } ]
              to: [ { group: "", kind: Service } ]
            """;

    private Shop() {}

    /** A Service with two pods. */
    static String app(String name, int version) {
        return """
                apiVersion: apps/v1
                kind: Deployment
                metadata: { name: %1$s }
                spec:
                  replicas: 2
                  selector: { matchLabels: { app: %1$s } }
                  template:
                    metadata: { labels: { app: %1$s } }
                    spec: { containers: [ { name: echo, image: "echo:%2$d", ports: [ { name: echo, containerPort: 3000 } ] } ] }
                ---
                apiVersion: v1
                kind: Service
                metadata: { name: %1$s }
                spec: { selector: { app: %1$s }, ports: [ { name: http, port: 80, targetPort: echo } ] }
                """.formatted(name, version);
    }

    /** An Ingress for the host NAME.test, on HTTP and HTTPS. */
    static String ingress(String name, String service, String annotations) {
        return """
                apiVersion: networking.k8s.io/v1
                kind: Ingress
                metadata:
                  name: %1$s
                  annotations: { nginx.ingress.kubernetes.io/ssl-redirect: "false", %3$s }
                spec:
                  ingressClassName: millrace
                  tls: [ { hosts: [ %1$s.test ], secretName: certificate } ]
                  rules:
                    - host: %1$s.test
                      http:
                        paths: [ { path: /, pathType: Prefix, backend: { service: { name: %2$s, port: { name: http } } } } ]
                """.formatted(name, service, annotations);
    }
}
