package io.millrace.proxy.feature.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KubernetesSpecTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ingress: { listeners: wbe }|respond: {}|did you mean \"web\"",
                "ingress: { listeners: web }|route-order: specific|route-order: file",
                "ingress: { listeners: web }|routes: [ { respond: {} }, { match: { path: /a }, respond: {} } ]|route-order: file",
                "publish-service: edge|respond: {}|NAMESPACE/NAME",
                "addresses: 10.0.0.0/8|respond: {}|at most 1024",
                "pool-defaults: { endpoints: a }|respond: {}|unknown key",
                "pool-defaults: { failover: { prefer-local: true } }|respond: {}|node.zone",
                "pool-defaults: { health-check: { type: tcp, path: / } }|respond: {}|path",
                "class: millrace|max-connections: 1|missing key \"routes\""
            })
    void aMistakeIsExplained(String keys, String listenerKeys, String message) {
        assertThat(ConfigReader.read(
                        "a.yaml",
                        "kubernetes: { %s }\nlisteners: [ { name: web, bind: ':80', protocol: http, %s } ]"
                                .formatted(keys, listenerKeys)))
                .isInstanceOfSatisfying(
                        ConfigReader.Invalid.class,
                        invalid -> assertThat(invalid.problems())
                                .singleElement()
                                .asString()
                                .contains(message));
    }

    @Test
    void gatewaysNeedNoListenerInTheFile() {
        assertThat(ConfigReader.read("a.yaml", "kubernetes: {}")).isInstanceOf(ConfigReader.Valid.class);
    }

    @Test
    void aFragmentCannotNameAFile() {
        assertThatThrownBy(() -> Fragments.route(Map.of("static", Map.of("root", "site")), PathForm.NORMALIZED))
                .hasMessageContaining("names a file");
    }
}
