package io.millrace.proxy.lab.site;

/** The files of a node. Timers are shortened so that the site settles within seconds. */
final class SiteConfig {
    static final String HOST = "www.example.test";
    static final int BURST = 20;
    static final int RELAY_PORT = 7000;
    static final long SHUTDOWN_GRACE_MILLIS = 15_000;

    static final String MAIN = """
            include: [ $NAME-sites/*.yaml ]
            plugins: [ stamp.jar ]
            node: { name: $NAME, workers: 2, state-dir: "$DISK/state", shutdown-grace: $GRACE }
            admin: { bind: "$ADDRESS:9900" }
            cluster:
              bind: "$ADDRESS:7946"
              peers: [ "127.0.0.10:7946", "127.0.0.11:7946" ]
              tls: { certificate: member.pem, key: member.key, ca: ca.pem }
              overrides: shared
            acme: { directory: "https://127.0.0.1:14001/dir", ca-file: ca.pem, email: ops@example.test, accept-terms: true }
            kubernetes:
              server: "http://127.0.0.1:6443"
              ingress: { listeners: web }
              pool-defaults:
                overload: on
                timeouts: { response-head: 4s }
                health-check: { type: http, path: /health, interval: 1s, longest-interval: 2s }
                ejection: { base-time: 3s, longest-time: 3s }
                failover: { hold-down: 2s, ramp-step: 50%, ramp-interval: 1s, slow-start: 2s }
            listeners:
              - { name: plain, bind: "$ADDRESS:80", protocol: http, redirect: { scheme: https } }
              - { name: relay, bind: "$ADDRESS:7000", protocol: tcp, pool: relay }
              - { name: kernel, bind: "$FORWARDED:7000", protocol: tcp, forwarding: nat, pool: kernel }
              - name: web
                bind: "$ADDRESS:443"
                protocol: https
                http3: on
                route-order: file
                buffering: on
                cors: { origins: [ "https://*.example.test" ], credentials: true }
                filters: [ { name: stamp, threads: 4 } ]
                tls: { acme: [ www.example.test ] }
                access-log: { to: "$DISK/access.log", max-size: 16MiB, keep: 1 }
            """;

    static final String SHOP = """
            listeners:
              - name: web
                routes:
                  - name: pages
                    match: { path: /pages }
                    pool: pages
                    cache: { stale-if-error: 1h }
                    request-headers: { set: { X-Layout: old } }
                  - name: account
                    match: { path: /account }
                    pool: account
                    cache: on
                    auth: { jwt: { issuer: me, audience: shop, keys: "http://127.0.0.1:9000/keys" } }
                    request-headers: { set: { X-Account: "%{claim.sub}" } }
                  - name: cart
                    match: { path: /cart }
                    pool: cart
                    priority: high
                    response-rate: { rate: 100Mbit }
                  - name: limited
                    match: { path: /limited }
                    rate-limit: { by: { header: X-User }, rate: 1/m, burst: 20, scope: cluster }
                    respond: { body: admitted }
                  - { name: revision, match: { path: /revision }, respond: { body: "$REVISION" } }
            pools:
              - { name: kernel, endpoints: [ "10.9.0.21:7000" ], health-check: { type: tcp } }
            """
            + pool("pages", "overload: on")
            + pool("account", "overload: on", "affinity: { table: { on: { header: X-Session } } }")
            + pool("cart", "overload: on", "affinity: { cookie: LB }")
            + pool("relay");

    private SiteConfig() {}

    private static String pool(String name, String... httpKeys) {
        String http = httpKeys.length == 0 ? "" : "timeouts: { response-head: 4s }\n" + String.join("\n", httpKeys);
        return """
                  - name: %s
                    discovery: { consul: { service: shop, server: "http://127.0.0.1:8501", port: 8000 } }
                    zones: [ { name: a }, { name: b, role: backup } ]
                    health-check: { type: http, path: /health, interval: 1s, longest-interval: 2s }
                    ejection: { base-time: 3s, longest-time: 3s }
                    failover: { hold-down: 2s, ramp-step: 50%%, ramp-interval: 1s, slow-start: 2s }
                """.formatted(name) + http.indent(4);
    }

    /** The file that a reload of this kind brings. */
    static String text(String template, SiteNode node, int revision, Kind reload) {
        String good = template.replace("$NAME", node.name)
                .replace("$ADDRESS", node.address)
                .replace("$FORWARDED", node.forwardedAddress())
                .replace("$DISK", node.disk.path().toString())
                .replace("$GRACE", SHUTDOWN_GRACE_MILLIS + "ms")
                .replace("$REVISION", revision + " " + reload);
        return switch (reload) {
            case GOOD_RELOAD -> good;
            case INVALID_RELOAD -> good.replace("pool: cart", "pool: card");
            case NEW_HEADERS -> good.replace("X-Layout: old", "X-Layout: new");
            case WRONG_PORT, GUARDED_WRONG_PORT -> good.replace("port: 8000", "port: 8001");
            case WRONG_KEYS -> good.replace("/keys", "/kyes");
            case WRONG_AUDIENCE -> good.replace("audience: shop", "audience: shpo");
            default -> throw new IllegalArgumentException(reload + " is no reload");
        };
    }
}
