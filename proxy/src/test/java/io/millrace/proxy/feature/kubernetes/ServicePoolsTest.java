package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.HashConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pools of Services. Nothing here resolves a name or connects. */
class ServicePoolsTest {
    private final TestCluster cluster = new TestCluster("").apply(Ingresses.CLASS, service("app"));

    private static String app(String annotations) {
        return ingress("app", "a.test", annotations, "Prefix / app");
    }

    private PoolConfig pool(String listener) {
        String name = cluster.routes(listener).get(0).pool();
        return cluster.config().pools().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"number: 3000, 80", "name: web, 81", "number: 81, 81"})
    void anIngressMayNameATargetPort(String named, int port) {
        cluster.apply(
                object(
                        "Service",
                        "app",
                        "spec: { ports: [ { port: 79, targetPort: 81 }, { port: 80, targetPort: 3000 }, { port: 81, targetPort: web } ] }"),
                app("").replace("\"name\":\"http\"", named));
        assertThat(pool("web").name()).isEqualTo("shop.app." + port);
    }

    @Test
    void loadBalanceKeepsTheNameOfThePool() {
        cluster.apply(
                app(""),
                ingress("b", "b.test", "load-balance=ewma", "Prefix / app"),
                ingress("c", "c.test", "load-balance=round_robin", "Prefix / app"));
        assertThat(pool("web"))
                .extracting(PoolConfig::name, PoolConfig::balance)
                .containsExactly("shop.app.80", Balance.PEAK_EWMA);
    }

    @ParameterizedTest
    @CsvSource({
        "$binary_remote_addr, SOURCE,",
        "${uri}-x, PATH,",
        "$http_x_user, HEADER, x-user",
        "$host, HEADER, host",
        "$cookie_id, COOKIE, id",
        "$arg_WOPISrc, QUERY, WOPISrc"
    })
    void aVariableBecomesTheKeyOfTheHash(String text, HashConfig.On on, String name) {
        cluster.apply(app("upstream-hash-by=" + text));
        assertThat(pool("web").hash()).isEqualTo(new HashConfig(on, name, 0));
    }

    @Test
    void autoHttpFollowsTheListener() {
        cluster.apply(app("backend-protocol=AUTO_HTTP"));
        assertThat(pool("web").upstream().tls()).isNull();
        assertThat(pool("secure").upstream().tls()).isNotNull();
    }

    private static TestCluster external(String entry, String name) {
        return new TestCluster(entry == null ? "" : "external-names: '" + entry + "'")
                .apply(Ingresses.CLASS, Tenants.externalName("app", name), app(""));
    }

    @ParameterizedTest
    @CsvSource({
        ", x.test",
        "y.test, x.test",
        "*.x.test, x.test",
        "*, app.bank.svc.cluster.local.",
        "*.local, app.bank.svc.cluster.local",
        "*, 10-1-0-1.bank.pod.other",
        "*.shop.svc.k, app.bank.svc.k",
        "*, unix:/x"
    })
    void anExternalNameNeedsItsEntry(String entry, String name) {
        TestCluster own = external(entry, name);
        assertThat(own.listener("web").pools()).isEmpty();
        assertThat(own.warnings()).singleElement().asString().contains("503", "kubernetes.external-names");
    }

    @ParameterizedTest
    @CsvSource({
        "*, app.bank, 192.0.2.1",
        "*.test, a.x.test, 192.0.2.1 10.1.0.1 fd00::1",
        "*.bank.svc.k, app.bank.svc.k, 192.0.2.1 10.1.0.1 fd00::1"
    })
    void anExternalNameHasOnlyAllowedAddresses(String entry, String name, String expected) {
        EndpointConfig endpoint = external(entry, name)
                .config()
                .pools()
                .get(1)
                .zones()
                .get(0)
                .endpoints()
                .get(0);
        assertThat(endpoint.hostName()).isEqualTo(name + ".");
        assertThat(List.of(
                        "192.0.2.1",
                        "10.1.0.1",
                        "fd00::1",
                        "10.9.9.9",
                        "127.0.0.2",
                        "::1",
                        "::ffff:127.0.0.1",
                        "0.0.0.0",
                        "::",
                        "169.254.1.1",
                        "fe80::1"))
                .filteredOn(address -> endpoint.allowed().test(IpLiteral.parseOrNull(address)))
                .containsExactly(expected.split(" ", -1));
    }

    @Test
    void anAddressAsExternalNameIsCheckedToo() {
        assertThat(external("127.0.0.2", "127.0.0.2")
                        .config()
                        .pools()
                        .get(1)
                        .zones()
                        .get(0)
                        .endpoints())
                .isEmpty();
    }
}
