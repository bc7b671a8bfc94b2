package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.name.NamePolicy.Families;
import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.probe.IcmpPermit;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Probe.Field;
import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.healthcheck.probe.Probe.TlsTrust;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.HashConfig.On;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HstsConfig;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.tls.TicketConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Localhost;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.config.value.SyslogFacility;
import io.millrace.proxy.traffic.route.Route;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

public final class ConfigReaderTest {
    static final Path EXAMPLE = Path.of("..", "examples", "millrace.yaml");

    @TempDir
    private Path folder;

    private static final String SMALLEST = """
            listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: p } ]
            pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]
            """;

    private static final String CERTIFICATE = """
            -----BEGIN CERTIFICATE-----
            MIIBfzCCASWgAwIBAgIUVSquM6T1Ggy6+Qckbl2hO8yElv0wCgYIKoZIzj0EAwIw
            FDESMBAGA1UEAwwJYS5leGFtcGxlMCAXDTI2MTEyMjE5NTQ0MVoYDzIxMjYxMDI5
            MTk1NDQxWjAUMRIwEAYDVQQDDAlhLmV4YW1wbGUwWTATBgcqhkjOPQIBBggqhkjO
            PQMBBwNCAAROyA3OCLG6BDaPxRmMX9ssHX9FXl6QFBGdTYPDgOMDRSh6P5YVeAOF
            G0UDZAz1CsUv2WGeRjCMHTrPPmozu87Bo1MwUTAdBgNVHQ4EFgQUjswTCIuBgCeW
            IhiXoaSYodguCGswHwYDVR0jBBgwFoAUjswTCIuBgCeWIhiXoaSYodguCGswDwYD
            VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiBxcSbDPyW8OAQ1zi84phZm
            0g7NYEaJGywDv2X5etwIdAIhAMzlz44sg2JE19Xk6k5yQ/V2T5RA9ZFA6sykRp65
            NmRC
            -----END CERTIFICATE-----
            """;

    private static final CheckTiming TIMING = new CheckTiming(
            Duration.ofSeconds(2), Duration.ofSeconds(1), 2, 3, 10, Duration.ofMillis(500), Duration.ofSeconds(10));

    private static final OutlierPolicy EJECTION = new OutlierPolicy(
            5, 0, 50, 50, 3, 50, 3, 5, Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofMinutes(5), 10);

    private static final TierPolicy TIERS = new TierPolicy(
            1.4,
            new MinAvailable(1, false),
            Duration.ofSeconds(30),
            10,
            Duration.ofSeconds(10),
            false,
            0,
            false,
            LastResort.FAIL_OPEN);

    private static final Http2Config HTTP2 = new Http2Config(false, 100, 65_536, 0, null);

    private static final UpstreamConfig CLEAR_TEXT =
            new UpstreamConfig(null, UpstreamProtocol.AUTO, new UpstreamHttp2Config(100, 1000, 262_144), SendProxy.OFF);

    private static final NamePolicy NAMES = new NamePolicy(
            List.of(),
            Families.IPV4_FIRST,
            Duration.ofSeconds(1),
            Duration.ofSeconds(1),
            Duration.ofMinutes(5),
            Duration.ofSeconds(2));

    private static final TcpKeepalive KEEPALIVE = new TcpKeepalive(60, 30, 8);
    private static final ConnectionPolicy CONNECTIONS =
            new ConnectionPolicy(Duration.ofSeconds(3), 1024, Set.of(), KEEPALIVE, null, null);
    private static final UdpConfig UDP = new UdpConfig(Duration.ofSeconds(30), 0, 0, 10_000, 1000);

    @Test
    void readsEveryKeyOfAUdpListener() {
        Config config = valid("""
                listeners:
                  - name: dns
                    bind: 127.0.0.1:53
                    protocol: udp
                    pool: p
                    udp: { idle-timeout: 2s, responses: 1, max-flows: 20, max-flows-per-source: 10 }
                  - { name: dns-over-tcp, bind: 127.0.0.1:53, protocol: tcp, pool: p }
                pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:53 ] } ] } ]
                """);

        ListenerConfig dns = config.listeners().get(0);
        assertThat(dns.protocol()).isEqualTo(Protocol.UDP);
        assertThat(dns.pool()).isEqualTo("p");
        assertThat(dns.routes()).isEmpty();
        assertThat(dns.udp()).isEqualTo(new UdpConfig(Duration.ofSeconds(2), 1, 0, 20, 10));
    }

    @Test
    void fillsInTheDefaultsOfEverythingThatIsLeftOut() {
        Config config = valid(SMALLEST);

        assertThat(config.node().name()).isNotBlank();
        assertThat(config.node())
                .isEqualTo(new NodeConfig(
                        config.node().name(),
                        null,
                        0,
                        Transport.AUTO,
                        Duration.ZERO,
                        Duration.ofSeconds(30),
                        0,
                        false,
                        null,
                        false,
                        false,
                        null,
                        WarmUpMode.AUTO));
        assertThat(config.limits()).isEqualTo(new LimitsConfig(0));
        assertThat(config.names()).isEqualTo(NAMES);
        assertThat(config.listeners())
                .containsExactly(new ListenerConfig(
                        "web",
                        List.of(new InetSocketAddress("127.0.0.1", 80)),
                        List.of(),
                        Protocol.HTTP,
                        null,
                        List.of(new RouteConfig(null, null, "p")),
                        RouteOrder.SPECIFIC,
                        0,
                        WhenFull.REFUSE,
                        null,
                        new HttpTimeouts(
                                Duration.ofSeconds(10),
                                Duration.ofSeconds(60),
                                Duration.ofSeconds(60),
                                null,
                                Duration.ofMinutes(5),
                                Duration.ofMillis(500)),
                        new ListenerLimits(65_536, 16_384, 100, 32, 65_536, 500),
                        new ForwardedConfig(List.of(), true, true, true, true),
                        UnderscoreNames.AUTO,
                        null,
                        HTTP2,
                        null,
                        UDP,
                        null,
                        KEEPALIVE,
                        Policies.NONE,
                        new SocketFileConfig(0660, null, null),
                        null,
                        false,
                        false,
                        null,
                        List.of(),
                        false,
                        LoginHeadersConfig.NONE));
        assertThat(config.pools())
                .containsExactly(new PoolConfig(
                        "p",
                        Balance.LEAST_REQUEST,
                        null,
                        null,
                        new PoolTimeouts(
                                Duration.ofSeconds(2),
                                Duration.ofSeconds(10),
                                Duration.ofSeconds(60),
                                Duration.ofMinutes(5),
                                Duration.ofHours(1),
                                Duration.ofHours(1)),
                        new IdleConnections(256, Duration.ofSeconds(60)),
                        new RetryBudget(20, 3),
                        CONNECTIONS,
                        CLEAR_TEXT,
                        null,
                        EJECTION,
                        TIERS,
                        Duration.ofSeconds(30),
                        List.of(new ZoneConfig(
                                "z", Role.PRIMARY, 0, List.of(endpoint("10.0.0.1", 80, 1)), ViaConfig.NONE)),
                        false));
    }

    @Test
    void takesEveryKeyAsItIsWritten() {
        Config config = valid("""
                node: { name: lb-1, zone: zone-a, workers: 4, transport: io_uring, shutdown-delay: 10s, shutdown-grace: 0s }
                limits: { connections: 1000 }
                listeners:
                  - name: web
                    bind: [ 0.0.0.0:80, "[::]:80", localhost:0 ]
                    protocol: http
                    routes:
                      - { match: { host: "*.Example.COM", path: =/login }, pool: p }
                      - { match: { host: "[::1]" }, pool: p }
                      - { match: { path: /v1/ }, pool: p }
                      - { pool: p }
                    max-connections: 10
                    access: { allow: [ 10.0.0.0/8, "::1" ], deny: [ 10.1.0.0/16 ] }
                    timeouts: { request-head: 500ms, request-body: 2s, client-idle: 1m, request: 1h, tunnel-drain: 7s }
                    limits: { head: 1MiB, target: 500, fields: 1, pipeline-depth: 1, buffer: 4096, min-body-rate: 0 }
                    forwarded: { trusted-proxies: [ 10.0.0.0/8, "::1" ], for: false, proto: false, host: false, request-id: false }
                    underscore-names: allow
                    http2: { enabled: on, max-streams: 1, window: 16KiB, max-requests: 1000, max-age: 1h }
                    proxy-protocol: { from: [ 10.0.0.0/8 ], timeout: 1s }
                    access-log: { to: "syslog+tcp://[2001:db8::1]:514", format: "%{status}", queue: 64KiB, max-size: 1MiB, keep: 3 }
                pools:
                  - name: p
                    balance: round-robin
                    timeouts: { connect: 1ms, connect-budget: 24h, response-head: 2m, stream-idle: 3h, tunnel-idle: 1d }
                    idle-connections: { max: 0, age: 1s }
                    retry-budget: { percent: 0, min: 0 }
                    upstream-protocol: h2
                    http2: { max-streams: 1, max-connections: 2, window: 1MiB }
                    proxy-protocol: v2
                    zones:
                      - { name: a, role: primary, endpoints: [ { address: "[2001:db8::1]:1", weight: 256 } ] }
                      - { name: b, role: backup, endpoints: [ { address: localhost:65535, weight: 0 } ] }
                """);

        assertThat(config.node())
                .isEqualTo(new NodeConfig(
                        "lb-1",
                        "zone-a",
                        4,
                        Transport.IO_URING,
                        Duration.ofSeconds(10),
                        Duration.ZERO,
                        0,
                        false,
                        null,
                        false,
                        false,
                        null,
                        WarmUpMode.AUTO));
        assertThat(config.limits()).isEqualTo(new LimitsConfig(1000));
        assertThat(config.listeners())
                .containsExactly(new ListenerConfig(
                        "web",
                        List.of(
                                new InetSocketAddress("0.0.0.0", 80),
                                new InetSocketAddress("::", 80),
                                new InetSocketAddress("127.0.0.1", 0)),
                        List.of(),
                        Protocol.HTTP,
                        null,
                        List.of(
                                new RouteConfig("*.example.com", "=/login", "p"),
                                new RouteConfig("[::1]", null, "p"),
                                new RouteConfig(null, "/v1/", "p"),
                                new RouteConfig(null, null, "p")),
                        RouteOrder.SPECIFIC,
                        10,
                        WhenFull.REFUSE,
                        new AccessConfig(
                                List.of(Cidr.parse("10.0.0.0/8"), Cidr.parse("::1")),
                                List.of(Cidr.parse("10.1.0.0/16"))),
                        new HttpTimeouts(
                                Duration.ofMillis(500),
                                Duration.ofSeconds(2),
                                Duration.ofMinutes(1),
                                Duration.ofHours(1),
                                Duration.ofSeconds(7),
                                Duration.ofMillis(500)),
                        new ListenerLimits(1 << 20, 500, 1, 1, 4096, 0),
                        new ForwardedConfig(
                                List.of(Cidr.parse("10.0.0.0/8"), Cidr.parse("::1")), false, false, false, false),
                        UnderscoreNames.ALLOW,
                        null,
                        new Http2Config(true, 1, 16_384, 1000, Duration.ofHours(1)),
                        new ProxyProtocolConfig(List.of(Cidr.parse("10.0.0.0/8")), Duration.ofSeconds(1)),
                        UDP,
                        new AccessLogConfig(
                                new LogTarget.ToSyslog(
                                        "2001:db8::1", 514, true, SyslogFacility.LOCAL0, new Origin("", 0, 0, "")),
                                LogFormat.of("%{status}", Protocol.HTTP),
                                65_536,
                                1 << 20,
                                3),
                        KEEPALIVE,
                        Policies.NONE,
                        new SocketFileConfig(0660, null, null),
                        null,
                        false,
                        false,
                        null,
                        List.of(),
                        false,
                        LoginHeadersConfig.NONE));
        assertThat(config.pools())
                .containsExactly(new PoolConfig(
                        "p",
                        Balance.ROUND_ROBIN,
                        null,
                        null,
                        new PoolTimeouts(
                                Duration.ofMillis(1),
                                Duration.ofHours(24),
                                Duration.ofMinutes(2),
                                Duration.ofHours(3),
                                Duration.ofHours(3),
                                Duration.ofDays(1)),
                        new IdleConnections(0, Duration.ofSeconds(1)),
                        new RetryBudget(0, 0),
                        CONNECTIONS,
                        new UpstreamConfig(
                                null, UpstreamProtocol.H2, new UpstreamHttp2Config(1, 2, 1 << 20), SendProxy.V2),
                        null,
                        EJECTION,
                        TIERS,
                        Duration.ofSeconds(30),
                        List.of(
                                new ZoneConfig(
                                        "a", Role.PRIMARY, 0, List.of(endpoint("2001:db8::1", 1, 256)), ViaConfig.NONE),
                                new ZoneConfig(
                                        "b",
                                        Role.BACKUP,
                                        1,
                                        List.of(new EndpointConfig(
                                                Localhost.at(65535),
                                                null,
                                                Resolve.ALL,
                                                0,
                                                AdminState.READY,
                                                AdminState.READY,
                                                null,
                                                Localhost.fallbackOf(Localhost.at(65535)),
                                                false,
                                                null,
                                                null)),
                                        ViaConfig.NONE)),
                        false));
    }

    @Test
    void findsFilesFromTheFolderOfTheConfigurationAndRemembersWhereTheyAreNamed() {
        String yaml = SMALLEST.replace(
                "protocol: http,",
                "protocol: https, tls: { certificates: [ { certificate: a.pem, key: ../k/a.key }, { certificate: /etc/b.pem,"
                        + " key: /etc/b.key, password-file: b.pass, ocsp: b.ocsp } ] },");
        Config config = ((ConfigReader.Valid) ConfigReader.read("conf/lb.yaml", yaml)).config();

        List<CertificateFiles> certificates = config.listeners().get(0).tls().certificates();
        assertThat(certificates)
                .containsExactly(
                        new CertificateFiles(file("conf/a.pem"), file("conf/../k/a.key"), null, null),
                        new CertificateFiles(
                                file("/etc/b.pem"), file("/etc/b.key"), file("conf/b.pass"), file("conf/b.ocsp")));
        assertThat(certificates.get(0).key().origin().problem("no such file"))
                .hasToString("conf/lb.yaml:1:114: listeners[0].tls.certificates[0].key: no such file");
        assertThat(config.listeners().get(0).http2().enabled()).isTrue();
    }

    @Test
    void takesEveryKeyOfTls() {
        String files = "{ certificates: [ { certificate: a.pem, key: a.key } ]";
        assertThat(tls(files + " }"))
                .isEqualTo(new TlsConfig(
                        List.of(new CertificateFiles(file("a.pem"), file("a.key"), null, null)),
                        UnknownNames.DEFAULT,
                        TlsProfile.INTERMEDIATE,
                        List.of(),
                        Duration.ofSeconds(10),
                        1000,
                        new TicketConfig(Duration.ofHours(12)),
                        null,
                        null));
        assertThat(tls(files + ", unknown-names: refuse, profile: modern, handshake-timeout: 1s, max-handshakes: 2,"
                        + " tickets: { rotation: 1m }, client-auth: { mode: required, ca: ca.pem, crl: ca.crl },"
                        + " hsts: { max-age: 2d, include-subdomains: true, preload: true } }"))
                .isEqualTo(new TlsConfig(
                        List.of(new CertificateFiles(file("a.pem"), file("a.key"), null, null)),
                        UnknownNames.REFUSE,
                        TlsProfile.MODERN,
                        List.of(),
                        Duration.ofSeconds(1),
                        2,
                        new TicketConfig(Duration.ofMinutes(1)),
                        new ClientAuthConfig(true, file("ca.pem"), file("ca.crl")),
                        new HstsConfig(Duration.ofDays(2), true, true)));
        assertThat(tls(files + ", tickets: off, client-auth: { mode: optional, ca: ca.pem }, hsts: {} }"))
                .isEqualTo(new TlsConfig(
                        List.of(new CertificateFiles(file("a.pem"), file("a.key"), null, null)),
                        UnknownNames.DEFAULT,
                        TlsProfile.INTERMEDIATE,
                        List.of(),
                        Duration.ofSeconds(10),
                        1000,
                        null,
                        new ClientAuthConfig(false, file("ca.pem"), null),
                        new HstsConfig(Duration.ofDays(365), false, false)));
    }

    @Test
    void speaksHttp2OverTlsUnlessToldOtherwiseAndInClearTextOnlyWhenTold() {
        String https = "https, tls: { certificates: [ { certificate: a.pem, key: a.key } ] }";
        assertThat(listener("http").http2().enabled()).isFalse();
        assertThat(listener("http, http2: { enabled: on }").http2().enabled()).isTrue();
        assertThat(listener(https).http2().enabled()).isTrue();
        assertThat(listener(https + ", http2: { enabled: off }").http2().enabled())
                .isFalse();
        assertThat(listener(https.replace("https", "tls")).http2().enabled()).isFalse();
    }

    @Test
    void takesProtocolsForAlpnWhereBytesAreRelayed() {
        String tls = "tls, tls: { certificates: [ { certificate: a.pem, key: a.key } ]";
        assertThat(listener(tls + " }").tls().alpn()).isEmpty();
        assertThat(listener(tls + ", alpn: h2 }").tls().alpn()).containsExactly("h2");
        assertThat(listener(tls + ", alpn: [ xmpp-client, acme-tls/1 ] }").tls().alpn())
                .containsExactly("xmpp-client", "acme-tls/1");
    }

    @Test
    void takesEveryKeyOfTlsToEndpoints() {
        assertThat(pool("tls: off").upstream()).isEqualTo(CLEAR_TEXT);
        assertThat(pool("tls: {}").upstream().tls())
                .isEqualTo(new PoolTlsConfig(true, true, null, null, null, TlsProfile.INTERMEDIATE, List.of(), null));
        assertThat(pool("tls: { verify: false, ca: ca.pem, server-name: A.example, certificate: c.pem, key: c.key,"
                                + " password-file: c.pass, profile: modern, alpn: [ h2, http/1.1 ] }")
                        .upstream()
                        .tls())
                .isEqualTo(new PoolTlsConfig(
                        false,
                        true,
                        file("ca.pem"),
                        "a.example",
                        new CertificateFiles(file("c.pem"), file("c.key"), file("c.pass"), null),
                        TlsProfile.MODERN,
                        List.of("h2", "http/1.1"),
                        null));
    }

    @Test
    void routesByServerNameWhereNothingElseIsKnown() {
        ListenerConfig listener = valid("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:443
                    protocol: tls-passthrough
                    routes: [ { match: { host: "*.example.com" }, pool: p }, { pool: p } ]
                pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]
                """).listeners().get(0);
        assertThat(listener.pool()).isNull();
        assertThat(listener.routes())
                .containsExactly(new RouteConfig("*.example.com", null, "p"), new RouteConfig(null, null, "p"));
        assertThat(listener("tls-passthrough").routes()).containsExactly(new RouteConfig(null, null, "p"));
    }

    @Test
    void isTheSameConfigurationWhereOnlyLinesHaveMoved() {
        String yaml = SMALLEST.replace(
                "protocol: http,", "protocol: https, tls: { certificates: [ { certificate: a.pem, key: a.key } ] },");
        assertThat(valid("# moved\n" + yaml)).isEqualTo(valid(yaml)).hasSameHashCodeAs(valid(yaml));
        assertThat(valid(yaml.replace("a.key", "b.key"))).isNotEqualTo(valid(yaml));
    }

    @Test
    void takesTheAuthoritiesOfAHealthCheckFromTheFolderOfTheFile() throws IOException {
        Path ca = Files.writeString(folder.resolve("ca.pem"), CERTIFICATE);
        Path file = Files.writeString(
                folder.resolve("lb.yaml"),
                SMALLEST.replace("{ name: p,", "{ name: p, health-check: { type: tls, ca-file: ca.pem },"));
        Config config = ((ConfigReader.Valid) ConfigReader.readFile(file)).config();
        assertThat(config.pools().get(0).healthCheck().probe())
                .isEqualTo(new Probe.Tls(new TlsTrust(null, ca, true, List.of(), null, true)));
    }

    private static FileRef file(String path) {
        return new FileRef(Path.of(path), new Origin("any", 1, 1, "any"));
    }

    private static TlsConfig tls(String section) {
        return listener("https, tls: " + section).tls();
    }

    private static ListenerConfig listener(String protocol) {
        return valid(SMALLEST.replace("protocol: http", "protocol: " + protocol))
                .listeners()
                .get(0);
    }

    @Test
    void asksNobodyWithoutAHealthCheckAndKeepsItsDefaultsShort() {
        assertThat(pool("").healthCheck()).isNull();
        assertThat(check("type: tcp"))
                .isEqualTo(new HealthCheckConfig(
                        new Probe.Tcp(), TIMING, null, 0, null, ProxyHeader.NONE, null, null, null));
    }

    @Test
    void probesTheEndpointsOwnPortBehindTheHeaderOfThePool() {
        assertThat(proxyHeader("v1", "type: http, path: /")).isEqualTo(ProxyHeader.V1);
        assertThat(proxyHeader("v2", "type: tcp")).isEqualTo(ProxyHeader.V2);
        assertThat(proxyHeader("v2", "type: tcp, proxy-protocol: v1")).isEqualTo(ProxyHeader.V1);
        assertThat(proxyHeader("v2", "type: tcp, proxy-protocol: off")).isEqualTo(ProxyHeader.NONE);
        assertThat(proxyHeader("v2", "type: tcp, port: 81")).isEqualTo(ProxyHeader.NONE);
        assertThat(proxyHeader("v2", "type: tcp, address: 10.9.9.9")).isEqualTo(ProxyHeader.NONE);
        assertThat(proxyHeader("v2", "type: command, command: [ /bin/true ]")).isEqualTo(ProxyHeader.NONE);
    }

    private static ProxyHeader proxyHeader(String ofPool, String check) {
        return pool("proxy-protocol: " + ofPool + ", health-check: { " + check + " }")
                .healthCheck()
                .proxyHeader();
    }

    @Test
    void takesEveryKeyOfAHealthCheck() {
        assertThat(check("type: tcp, interval: 1s, timeout: 200ms, rise: 1, fall: 5, jitter: 0%, fast-interval: 100ms,"
                        + " longest-interval: 1m, address: 10.9.9.9, port: 81, source: 10.0.0.8, proxy-protocol: v2"))
                .isEqualTo(new HealthCheckConfig(
                        new Probe.Tcp(),
                        new CheckTiming(
                                Duration.ofSeconds(1),
                                Duration.ofMillis(200),
                                1,
                                5,
                                0,
                                Duration.ofMillis(100),
                                Duration.ofMinutes(1)),
                        IpLiteral.parseOrNull("10.9.9.9"),
                        81,
                        IpLiteral.parseOrNull("10.0.0.8"),
                        ProxyHeader.V2,
                        null,
                        null,
                        null));
    }

    @Test
    void asksEachTypeOfHealthCheckItsOwnQuestion() throws IOException {
        TlsTrust jdk = new TlsTrust(null, null, true, List.of(), null, true);
        List<StatusRange> successful = List.of(new StatusRange(200, 399));
        Path ca = Files.writeString(folder.resolve("ca.pem"), CERTIFICATE);
        TlsTrust own = new TlsTrust("a.example", ca, false, List.of(), null, true);
        String ownTrust = ", server-name: A.example, verify: false, ca-file: " + ca;
        assertThat(check("type: tls").probe()).isEqualTo(new Probe.Tls(jdk));
        assertThat(check("type: tls" + ownTrust).probe()).isEqualTo(new Probe.Tls(own));
        assertThat(check("type: http").probe())
                .isEqualTo(new Probe.Http(null, "GET", "/", null, List.of(), successful, null, null, false, null));
        assertThat(check(
                                "type: https, method: OPTIONS, path: /a?b=%20, host: \"b:1\", fields: { X-A: \"1\", X-B: c d },"
                                        + " expect-status: [ 204, 300-302 ], expect-body: ok, expect-body-regex: \"o.\","
                                        + " drain-on-404: true, identity: { field: X-Service, value: shop }")
                        .probe())
                .isEqualTo(new Probe.Http(
                        jdk,
                        "OPTIONS",
                        "/a?b=%20",
                        "b:1",
                        List.of(new Field("X-A", "1"), new Field("X-B", "c d")),
                        List.of(new StatusRange(204, 204), new StatusRange(300, 302)),
                        "ok",
                        "o.",
                        true,
                        new Field("X-Service", "shop")));
        assertThat(check("type: grpc").probe()).isEqualTo(new Probe.Grpc(null, ""));
        assertThat(check("type: grpc, service: shop.Cart, tls: true").probe())
                .isEqualTo(new Probe.Grpc(jdk, "shop.Cart"));
        assertThat(check("type: udp, send: \"\"").probe()).isEqualTo(new Probe.Udp("", ""));
        assertThat(check("type: udp, send: 'a\\x00\\xFF\\n\\\\$1', expect-prefix: 'b\\r\\t'")
                        .probe())
                .isEqualTo(new Probe.Udp("a\0\u00ff\n\\$1", "b\r\t"));
        assertThat(check("type: command, command: [ /bin/sh, -c, \"exit 0\", \"\" ]")
                        .probe())
                .isEqualTo(new Probe.Command(List.of("/bin/sh", "-c", "exit 0", "")));
    }

    @Test
    void letsTheOtherIntervalsFollowAnIntervalThatIsSaid() {
        assertThat(check("type: tcp, interval: 300ms").timing().fastInterval()).isEqualTo(Duration.ofMillis(300));
        assertThat(check("type: tcp, interval: 30s").timing().longestInterval()).isEqualTo(Duration.ofSeconds(30));
    }

    @Test
    void asksTheAddressOfTheEndpointUnlessToldOtherwise() {
        EndpointConfig endpoint = endpoint("10.0.0.1", 80, 1);
        assertThat(check("type: tcp").of(endpoint, null).target())
                .isEqualTo(new Target(new InetSocketAddress("10.0.0.1", 80), null, null, ProxyHeader.NONE));
        assertThat(check("type: tcp, port: 81, address: 10.0.0.2")
                        .of(endpoint, null)
                        .target())
                .isEqualTo(new Target(new InetSocketAddress("10.0.0.2", 81), null, null, ProxyHeader.NONE));
    }

    @Test
    void takesEveryKeyOfEjectionAndFailover() {
        assertThat(pool("ejection: off").ejection()).isNull();
        assertThat(
                        pool("ejection: { consecutive-gateway-failures: off, consecutive-app-failures: 7, failure-percent: off,"
                                        + " failure-min-requests: 1, latency-factor: 2.5, latency-min-requests: 2, latency-windows: 4,"
                                        + " min-siblings: 3, window: 1s, base-time: 2s, longest-time: 3s, max-percent: 50 }")
                                .ejection())
                .isEqualTo(new OutlierPolicy(
                        0,
                        7,
                        0,
                        1,
                        2.5,
                        2,
                        4,
                        3,
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(2),
                        Duration.ofSeconds(3),
                        50));
        PoolConfig pool = pool("failover: { overprovisioning: off, min-available: 25%, hold-down: 0s, ramp-step: 100%,"
                + " ramp-interval: 1s, failback: manual, panic-threshold: off, prefer-local: true, slow-start: 0s }");
        assertThat(pool.tiers())
                .isEqualTo(new TierPolicy(
                        0, new MinAvailable(25, true), Duration.ZERO, 100, Duration.ofSeconds(1), true, 0, true));
        assertThat(pool.slowStart()).isZero();
    }

    @Test
    void choosesTheBalanceByWhoUsesThePoolWhereTheFileDoesNotSay() {
        Config config = valid("""
                listeners:
                  - { name: web, bind: 127.0.0.1:80, protocol: http, routes: [ { match: { path: /a }, pool: both }, { pool: requests } ] }
                  - { name: db, bind: 127.0.0.1:81, protocol: tcp, pool: bytes }
                  - { name: mq, bind: 127.0.0.1:82, protocol: tcp, pool: both }
                  - { name: sni, bind: 127.0.0.1:83, protocol: tls-passthrough, pool: names }
                pools:
                  - { name: both, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: requests, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: bytes, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: names, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                """);
        assertThat(config.pools())
                .extracting(PoolConfig::balance)
                .containsExactly(
                        Balance.LEAST_REQUEST,
                        Balance.LEAST_REQUEST,
                        Balance.LEAST_CONNECTIONS,
                        Balance.LEAST_CONNECTIONS);
        assertThat(config.pools()).extracting(PoolConfig::hash).containsOnlyNulls();
    }

    @ParameterizedTest
    @MethodSource("hashes")
    void readsByWhatAPoolHashes(String keys, HashConfig expected) {
        assertThat(pool("balance: maglev" + keys).hash()).isEqualTo(expected);
        assertThat(pool("balance: rendezvous" + keys).hash()).isEqualTo(expected);
    }

    static Stream<Arguments> hashes() {
        return Stream.of(
                Arguments.of("", new HashConfig(On.SOURCE, null, 0)),
                Arguments.of(", hash: {}", new HashConfig(On.SOURCE, null, 0)),
                Arguments.of(", hash: { on: source, bounded-load: off }", new HashConfig(On.SOURCE, null, 0)),
                Arguments.of(", hash: { on: path, bounded-load: 2 }", new HashConfig(On.PATH, null, 2)),
                Arguments.of(", hash: { on: { header: X-User } }", new HashConfig(On.HEADER, "X-User", 0)),
                Arguments.of(", hash: { on: { cookie: sid } }", new HashConfig(On.COOKIE, "sid", 0)),
                Arguments.of(", hash: { on: { query: u%20 } }", new HashConfig(On.QUERY, "u%20", 0)));
    }

    @ParameterizedTest
    @MethodSource("tables")
    void readsByWhatClientsAreRecognised(String keys, TableConfig expected) {
        assertThat(pool("affinity: { table: { " + keys + " } }").affinity())
                .isEqualTo(new AffinityConfig(null, expected, AffinityConfig.OnDown.REBIND));
    }

    static Stream<Arguments> tables() {
        Duration idle = Duration.ofMinutes(30);
        return Stream.of(
                Arguments.of("on: source", new TableConfig(TableConfig.On.SOURCE, null, idle, null, 1_000_000)),
                Arguments.of(
                        "on: { cookie: SID }, idle: 2h, lifetime: 12h, size: 5000",
                        new TableConfig(TableConfig.On.COOKIE, "SID", Duration.ofHours(2), Duration.ofHours(12), 5000)),
                Arguments.of(
                        "on: { header: X-User }",
                        new TableConfig(TableConfig.On.HEADER, "X-User", idle, null, 1_000_000)),
                Arguments.of("on: { query: u }", new TableConfig(TableConfig.On.QUERY, "u", idle, null, 1_000_000)));
    }

    @Test
    void flowsHaveATableByThemselvesWhereOtherNodesAreToKnowThem() {
        String file = """
                listeners:
                  - { name: dns, bind: 127.0.0.1:53, protocol: udp, pool: plain, udp: { idle-timeout: 5s } }
                  - { name: log, bind: 127.0.0.1:54, protocol: udp, pool: plain, udp: { idle-timeout: 1m } }
                  - { name: sip, bind: 127.0.0.1:55, protocol: udp, pool: hashed }
                  - { name: ntp, bind: 127.0.0.1:56, protocol: udp, pool: own }
                  - { name: web, bind: 127.0.0.1:80, protocol: http, pool: requests }
                pools:
                  - { name: plain, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: hashed, balance: maglev, hash: { bounded-load: off }, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: own, affinity: { table: { on: source } }, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: requests, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }
                """;
        TableConfig flows = new TableConfig(TableConfig.On.FLOW, null, Duration.ofMinutes(1), null, 1_000_000);
        TableConfig hashed = new TableConfig(TableConfig.On.FLOW, null, Duration.ofSeconds(30), null, 1_000_000);
        TableConfig own = new TableConfig(TableConfig.On.SOURCE, null, Duration.ofMinutes(30), null, 1_000_000);
        Config clustered = valid(file + "cluster: { bind: 127.0.0.1:7946 }");
        assertThat(clustered.pools())
                .extracting(
                        pool -> pool.affinity() == null ? null : pool.affinity().table())
                .containsExactly(flows, hashed, own, null);
        assertThat(valid(file).pools().get(0).affinity()).isNull();
    }

    @Test
    void countsTheStrongerOfTheStatesOfZoneAndEndpoint() {
        Config config = valid("""
                listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: p } ]
                pools:
                  - name: p
                    zones:
                      - name: a
                        state: draining
                        endpoints: [ 10.0.0.1:80, { address: 10.0.0.2:80, state: maintenance } ]
                      - { name: b, role: backup, tier: 3, endpoints: [ { address: 10.0.0.3:80, state: draining } ] }
                """);
        assertThat(config.pools().get(0).zones())
                .flatExtracting(ZoneConfig::endpoints)
                .extracting(EndpointConfig::state)
                .containsExactly(AdminState.DRAINING, AdminState.MAINTENANCE, AdminState.DRAINING);
        assertThat(config.pools().get(0).zones()).extracting(ZoneConfig::tier).containsExactly(0, 3);
    }

    @Test
    void leavesHostNamesToWhoeverResolvesThem() {
        Config config = valid("""
                dns: { servers: [ 10.0.0.53:53, "[::1]:5353" ], families: both, timeout: 2s, min-ttl: 5s, max-ttl: 1m, negative-ttl: 1s }
                listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: p } ]
                pools:
                  - name: p
                    zones: [ { name: a, endpoints: [ Db.Example.com:80, { address: a_b.example:1, resolve: first } ] } ]
                """);
        assertThat(config.names())
                .isEqualTo(new NamePolicy(
                        List.of(new InetSocketAddress("10.0.0.53", 53), new InetSocketAddress("::1", 5353)),
                        Families.BOTH,
                        Duration.ofSeconds(2),
                        Duration.ofSeconds(5),
                        Duration.ofMinutes(1),
                        Duration.ofSeconds(1)));
        assertThat(config.pools().get(0).zones().get(0).endpoints())
                .containsExactly(
                        new EndpointConfig(
                                InetSocketAddress.createUnresolved("db.example.com", 80),
                                "db.example.com",
                                Resolve.ALL,
                                1,
                                AdminState.READY,
                                AdminState.READY,
                                null,
                                Localhost.fallbackOf(InetSocketAddress.createUnresolved("db.example.com", 80)),
                                false,
                                null,
                                null),
                        new EndpointConfig(
                                InetSocketAddress.createUnresolved("a_b.example", 1),
                                "a_b.example",
                                Resolve.FIRST,
                                1,
                                AdminState.READY,
                                AdminState.READY,
                                null,
                                Localhost.fallbackOf(InetSocketAddress.createUnresolved("a_b.example", 1)),
                                false,
                                null,
                                null));
    }

    @Test
    void takesIcmpChecksExactlyWhereTheyCanBeMade() {
        String refusal = IcmpPermit.refusalOrNull();
        String yaml = SMALLEST.replace("{ name: p,", "{ name: p, health-check: { type: icmp },");
        if (refusal == null) {
            assertThat(valid(yaml).pools().get(0).healthCheck().probe()).isEqualTo(new Probe.Icmp());
        } else {
            assertThat(invalid(yaml)).containsExactly("t.yaml:2:43: pools[0].health-check.type: " + refusal);
        }
    }

    @Test
    void takesAlarmsWithAProgramOrAWebhook() {
        assertThat(valid(SMALLEST).alarms()).isEmpty();
        assertThat(valid(SMALLEST + """
                alarms:
                  - { name: pager, on: endpoint-down, command: [ /bin/sh, -c, "cat" ] }
                  - { name: chat, on: [ failover, failback-done ], webhook: "https://chat.example.com/x?y",
                      timeout: 1s, retries: 0, rate-limit: 1, queue: 1 }
                """).alarms())
                .containsExactly(
                        new Alarm(
                                "pager",
                                Set.of(Kind.ENDPOINT_DOWN),
                                new Alarm.Call.Command(List.of("/bin/sh", "-c", "cat")),
                                Duration.ofSeconds(5),
                                3,
                                10,
                                100),
                        new Alarm(
                                "chat",
                                Set.of(Kind.FAILOVER, Kind.FAILBACK_DONE),
                                new Alarm.Call.Webhook(URI.create("https://chat.example.com/x?y")),
                                Duration.ofSeconds(1),
                                0,
                                1,
                                1));
    }

    private static HealthCheckConfig check(String keys) {
        return pool("health-check: { " + keys + " }").healthCheck();
    }

    private static PoolConfig pool(String keys) {
        return valid("node: { zone: z }\n"
                        + SMALLEST.replace("{ name: p,", "{ name: p, " + keys + (keys.isEmpty() ? "" : ",")))
                .pools()
                .get(0);
    }

    @Test
    void givesATcpListenerItsPoolAndNoRoutes() {
        ListenerConfig listener =
                valid(SMALLEST.replace("http", "tcp")).listeners().get(0);
        assertThat(listener.pool()).isEqualTo("p");
        assertThat(listener.routes()).isEmpty();
        assertThat(listener.timeouts()).isNotNull();
        assertThat(listener.forwarded()).isNotNull();
    }

    @Test
    void letsPortZeroStandAnyNumberOfTimes() {
        assertThat(valid(SMALLEST.replace("127.0.0.1:80", "[ 0.0.0.0:0, 127.0.0.1:0, 127.0.0.1:0 ]"))
                        .listeners()
                        .get(0)
                        .binds())
                .hasSize(3);
    }

    @Test
    void letsSocketsOfDifferentFamiliesOrPortsStandBesideEachOther() {
        String binds = "[ 0.0.0.0:80, \"[::]:80\", 127.0.0.1:81, \"[::1]:81\", 127.0.0.2:81 ]";
        assertThat(valid(SMALLEST.replace("127.0.0.1:80", binds))
                        .listeners()
                        .get(0)
                        .binds())
                .hasSize(5);
    }

    @Test
    void followsAliases() {
        Config config = valid("""
                listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: p } ]
                pools:
                  - { name: p, timeouts: &patient { connect: 9s }, zones: &zones [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: q, timeouts: *patient, zones: *zones }
                """);
        assertThat(config.pools().get(1).timeouts().connect()).isEqualTo(Duration.ofSeconds(9));
        assertThat(config.pools().get(1).zones())
                .isEqualTo(config.pools().get(0).zones());
    }

    @Test
    void takesAByteOrderMarkAndTheLineEndsOfWindows() {
        assertThat(valid("\uFEFF" + SMALLEST)).isEqualTo(valid(SMALLEST));
        assertThat(valid(SMALLEST.replace("\n", "\r\n"))).isEqualTo(valid(SMALLEST));
    }

    @Test
    void countsColumnsFromTheTextAfterAByteOrderMark() {
        assertThat(invalid("\uFEFFlimit: 1\n" + SMALLEST))
                .singleElement()
                .asString()
                .startsWith("t.yaml:1:1: unknown key \"limit\"")
                .endsWith("did you mean \"limits\"?)");
    }

    @Test
    void readsTheExampleWithTwoListenersPoolsAndZones() {
        Config config = ((ConfigReader.Valid) ConfigReader.readFile(EXAMPLE)).config();
        assertThat(config.listeners()).extracting(ListenerConfig::name).containsExactly("web", "db");
        assertThat(config.pools()).extracting(PoolConfig::name).containsExactly("api", "db");
        assertThat(config.pools())
                .allSatisfy(pool -> assertThat(pool.zones())
                        .extracting(ZoneConfig::role)
                        .containsExactly(Role.PRIMARY, Role.BACKUP));
    }

    @Test
    void takesEveryExample() throws IOException {
        assertThat(ConfigSchemaTest.examples())
                .hasSizeGreaterThan(6)
                .allSatisfy(
                        example -> assertThat(ConfigReader.readFile(example)).isInstanceOf(ConfigReader.Valid.class));
    }

    @Test
    void takesOnlyRoutesThatTheRouteTableTakes() {
        String routes = Stream.of("a", "A-b.C_d", "*.a", "*.a.b", "10.0.0.1", "[::1]", "[2001:db8::1]", "_x.y")
                .flatMap(host -> Stream.of("/", "=/", "/a/%2F/b", "/~!$&'()*+,;=:@-._", "=/a/")
                        .map(path -> "{ match: { host: \"" + host + "\", path: \"" + path + "\" }, pool: p }"))
                .collect(Collectors.joining(", "));
        Config config = valid(SMALLEST.replace("pool: p", "routes: [ " + routes + " ]"));
        assertThat(config.listeners().get(0).routes())
                .hasSize(40)
                .allSatisfy(route -> new Route<>(route.host(), route.path(), route.pool()));
    }

    @Test
    void neverThrowsWhateverIsDoneToAGoodFile() {
        for (int seed = 1; seed <= 500; seed++) {
            Random random = new Random(seed);
            assertThatCode(() -> readDamagedFile(random)).as("seed %d", seed).doesNotThrowAnyException();
        }
    }

    private static void readDamagedFile(Random random) {
        StringBuilder text = new StringBuilder(SMALLEST);
        String pieces = "[]{}:,-&*!|>'\"%@`?#\t\n\0 \u0085\u2028\uD800a0.~=<";
        for (int edits = random.nextInt(8); edits >= 0; edits--) {
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(2), "" + pieces.charAt(random.nextInt(pieces.length())));
        }
        ConfigReader.Result result = ConfigReader.read("t.yaml", text.toString());
        if (result instanceof ConfigReader.Invalid invalid) {
            assertThat(invalid.problems()).as(text.toString()).isNotEmpty();
        }
    }

    private static EndpointConfig endpoint(String address, int port, int weight) {
        return new EndpointConfig(
                new InetSocketAddress(address, port),
                null,
                Resolve.ALL,
                weight,
                AdminState.READY,
                AdminState.READY,
                null,
                Localhost.fallbackOf(new InetSocketAddress(address, port)),
                false,
                null,
                null);
    }

    public static Config valid(String yaml) {
        ConfigReader.Result result = ConfigReader.read("t.yaml", yaml.getBytes(StandardCharsets.UTF_8));
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }

    public static List<String> invalid(String yaml) {
        return lines(ConfigReader.read("t.yaml", yaml));
    }

    public static List<String> lines(ConfigReader.Result result) {
        assertThat(result).isInstanceOf(ConfigReader.Invalid.class);
        return ((ConfigReader.Invalid) result)
                .problems().stream().map(ConfigProblem::toString).toList();
    }
}
