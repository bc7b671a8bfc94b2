package io.millrace.proxy.cli.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import java.nio.file.Files;
import java.nio.file.Path;

/** Configurations for the warm-up's tests. Every value that a user chooses contains the word "private". */
final class Sites {

    static final String PLAIN = """
            listeners: [ { name: private, bind: "127.0.0.1:0", protocol: http, pool: private } ]
            pools: [ { name: private, endpoints: [ "private.invalid:80" ] } ]
            """;

    static final String EVERYTHING = """
            listeners:
              - name: private-1
                bind: 127.0.0.1:1
                protocol: https
                http3: on
                strict-host: true
                tls: &tls { certificates: [ { certificate: private.pem } ], unknown-names: refuse }
                access-log: { to: private.log, format: "private's %{status} %{header.private} %{total_ms}" }
                routes:
                  - { match: { host: private.test, path: /private1 }, pool: private, cache: on, compression: on }
                  - { match: { path: /private2, method: PUT }, static: private, access: { allow: [ 10.0.0.0/8 ] } }
                  - { match: { path: /private3 }, static: { root: private, else: private } }
                  - { match: { path-regex: ^/private4 }, redirect: { host: private.test } }
                  - { match: { path: /private5, headers: { private: private } }, respond: { body: private } }
                  - { match: { path: /private6 }, split: [ { pool: private } ], rewrite: { prefix: /private } }
                  - match: { path: /private7 }
                    pool: private-sticky
                    auth: { basic: { users: "private:$apr1$private$A47mHn0dG9JsQkFD40wEG/" } }
                    request-headers: { set: { X-Private: private } }
                    response-headers: { set: { X-Private: private } }
                    response-cookies: { secure: true }
                    cors: { origins: [ "https://private.test" ] }
                  - match: { path: /private8 }
                    pool: private-tls
                    auth: { jwt: { issuer: private, audience: private, keys: "https://private.invalid/keys" } }
                    rate-limit: [ { rate: 1/h, by: { claim: private } }, { rate: 1/m } ]
                    concurrency-limit: { max: 1 }
                    max-body: 1
                    rewrite: { regex: private, to: /private }
                  - match: { path: /private9 }
                    pool: private-h2
                    auth: { forward: { pool: private, path: /private } }
                    timeouts: { request: 1ms }
                    buffering: on
                    retries: { count: 1 }
                    priority: low
                    mirror: { pool: private }
                    internal-redirect: { prefix: /private, root: private }
                    error-pages: { 503: { text: private } }
                    response-rate: { rate: 8kbit }
              - name: private-2
                bind: 127.0.0.1:2
                protocol: https
                tls:
                  certificates: [ { certificate: private.pem } ]
                  client-auth: { mode: required, ca: private.pem }
                  tickets: off
                  hsts: on
                proxy-protocol: { from: [ 10.0.0.0/8 ] }
                access: { deny: [ 127.0.0.0/8 ] }
                connection-limit: { max: 1 }
                rate-limit: { rate: 1/h }
                pool: private
              - { name: private-3, bind: "127.0.0.1:3", protocol: http, http2: { enabled: on }, redirect: { scheme: https } }
              - { name: private-4, bind: "127.0.0.1:4", protocol: tcp, pool: private-table, access-log: { to: stdout, format: haproxy } }
              - { name: private-5, bind: "127.0.0.1:5", protocol: tls, tls: *tls, pool: private-tls }
              - { name: private-6, bind: "127.0.0.1:6", protocol: tls-passthrough, routes: [ { match: { host: private.test }, pool: private-table } ] }
              - { name: private-7, bind: "127.0.0.1:7", protocol: udp, pool: private-udp }
              - { name: private-8, bind: "127.0.0.1:8", protocol: tls-passthrough, routes: [ { split: [ { pool: private-table } ] } ] }
            pools:
              - { name: private, endpoints: &all [ "private.invalid:80" ], overload: on, health-check: { type: http, path: /private } }
              - { name: private-sticky, endpoints: *all, affinity: { cookie: private }, limits: { per-endpoint: 1 } }
              - { name: private-tls, endpoints: *all, tls: { server-name: private.test }, balance: peak-ewma }
              - { name: private-h2, endpoints: *all, upstream-protocol: h2, hash: { on: { header: private } } }
              - { name: private-table, endpoints: *all, affinity: { table: { on: source } }, proxy-protocol: v2 }
              - { name: private-udp, endpoints: *all, balance: rendezvous }
            """;

    private Sites() {}

    static Config read(Path directory, String text) throws Exception {
        Files.createDirectories(directory.resolve("private"));
        Files.writeString(
                directory.resolve("private.pem"), SelfSigned.of("private.test").pem());
        ConfigReader.Result result =
                ConfigReader.read(directory.resolve("lb.yaml").toString(), text);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }
}
