package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ConfigDiffTest {
    private static final String FILE = """
            listeners:
              - { name: web, bind: 127.0.0.1:80, protocol: http, routes: [ { match: { path: /a }, pool: a }, { pool: b } ] }
            pools:
              - { name: a, endpoints: [ 10.0.0.1:80, 10.0.0.2:80 ] }
              - { name: b, endpoints: [ 10.0.0.3:80 ] }
            alarms: [ { name: chat, on: pool-empty, webhook: "https://chat.example/one" } ]
            """;

    private static List<String> to(String next) {
        return ConfigDiff.between(tree(FILE), tree(next));
    }

    private static Map<String, Object> tree(String text) {
        return ((ConfigReader.Valid) ConfigReader.read("lb.yaml", text)).text().forComparison();
    }

    @Test
    void namesEachValueByItsPath() {
        assertThat(to(FILE.replace("10.0.0.2", "10.0.0.9").replace("127.0.0.1:80", "127.0.0.1:81")
                        + "node: { workers: 2 }"))
                .containsExactly(
                        "~ listeners[web].bind: 127.0.0.1:80 -> 127.0.0.1:81",
                        "- pools[a].endpoints: 10.0.0.2:80",
                        "+ pools[a].endpoints: 10.0.0.9:80",
                        "+ node: {workers: 2}");
        assertThat(to(FILE.replace("{ match: { path: /a }, pool: a }, ", "")))
                .containsExactly("- listeners[web].routes: {match: {path: /a}, pool: a}");
    }

    @Test
    void noticesAnotherOrder() {
        assertThat(to(FILE.replace("10.0.0.1:80, 10.0.0.2:80", "10.0.0.2:80, 10.0.0.1:80")))
                .containsExactly("~ pools[a].endpoints: the order has changed");
    }

    @Test
    void showsNoSecretAndNoComment() {
        assertThat(to(FILE.replace("/one", "/two") + "# hunter2"))
                .containsExactly("~ alarms[chat].webhook: *** -> ***");
        assertThat(to(FILE.replace("chat,", "talk,")).toString())
                .contains("***")
                .doesNotContain("/one");
    }
}
