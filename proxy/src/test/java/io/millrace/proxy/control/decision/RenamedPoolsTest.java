package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.net.loop.Clocks;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@link OverrideModelTest} leaves out: names that return, and what a peer finds under each name. */
@NullMarked
class RenamedPoolsTest {

    private long nowMillis = 1_800_000_000_000L;
    private final Clocks clocks = new Clocks(() -> 0, () -> Instant.ofEpochMilli(nowMillis++));

    @AutoClose
    private final OverrideNode node = new OverrideNode("n0", clocks, file("app=1"));

    /** Each NAME=DIGITS is a pool with the server 192.0.2.N for each digit N. */
    private static Config file(String pools) {
        return OverrideNode.file(Arrays.stream(pools.split(" "))
                .map(pool -> pool.split("="))
                .map(pool -> "{ name: %s, endpoints: [ %s ] }"
                        .formatted(pool[0], pool[1].replaceAll("[0-9]", "'192.0.2.$0:80',")))
                .collect(Collectors.joining(", ")));
    }

    private Origin origin() {
        return new Origin("ann", "", "", clocks.wall().instant());
    }

    private void drain(String pool, OverrideScope scope) throws DecisionRefusedException {
        var drain = new AdminOverride(Scope.ofZone(pool, "default"), AdminState.DRAINING, null, origin(), null);
        var unused = node.overrides.set(List.of(drain), scope);
    }

    private void restore(String pool, OverrideScope scope) throws DecisionRefusedException {
        var unused = node.overrides.clear(List.of(Scope.ofZone(pool, "default")), false, origin(), scope);
    }

    private static String drained(OverrideNode node) {
        return node.endpoints().entrySet().stream()
                .filter(endpoint -> endpoint.getValue().startsWith("DRAINING"))
                .map(endpoint -> endpoint.getKey().replaceFirst("/.*", ""))
                .collect(Collectors.joining(" "));
    }

    private List<String> sharedKeys() {
        return node.decisions.view().active(OverrideKey.STATE).stream()
                .map(decision -> decision.key().subject())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "orders=1,                                                  orders",
        "orders=12; shop=2,                                         shop",
        "orders=2,                                                  ''",
        "app=1 twin=1; twin=1,                                      ''",
        "orders=1; app=1,                                           app",
        "orders=1; orders=1 app=2,                                  orders",
        "orders=1; orders=1 app=1; app=1,                           ''",
        "orders=1; shop=1; shop=1 orders=2; shop=1 orders=2 app=3,  shop",
        "orders=1; orders=1 app=2; orders=1; app=1,                 app",
        "orders=1; shop=1 app=2,                                    shop",
        "orders=1; other=2; app=1,                                  app",
        "app=2 orders=1,                                            app orders",
        "app=2 orders=1; app=1,                                     app",
    })
    void aDrainFollowsItsPool(String files, String expected) throws Exception {
        for (OverrideScope scope : OverrideScope.values()) {
            try (OverrideNode each = new OverrideNode("n0", clocks, file("app=1"))) {
                var drain =
                        new AdminOverride(Scope.ofZone("app", "default"), AdminState.DRAINING, null, origin(), null);
                var unused = each.overrides.set(List.of(drain), scope);
                Arrays.stream(files.split("; ")).forEach(pools -> each.reload(file(pools)));

                assertThat(drained(each)).as("scope %s", scope).isEqualTo(expected);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void anEarlierPoolOfTheNewNameDoesNotEndTheOverride(OverrideScope scope) throws Exception {
        drain("app", scope);
        node.reload(file("app=1 orders=2"));
        drain("orders", OverrideScope.CLUSTER);
        restore("orders", OverrideScope.CLUSTER);
        node.reload(file("app=1"));

        node.reload(file("orders=1"));

        assertThat(drained(node)).isEqualTo("orders");
    }

    @Test
    void theOldPoolStaysDrainedUntilTheSwitch() throws Exception {
        drain("app", OverrideScope.NODE);

        node.overrides.beforeSwitch(PoolIdentities.of(file("orders=1")));
        assertThat(drained(node)).isEqualTo("app");

        node.switchTo(file("orders=1"));
        assertThat(drained(node)).isEqualTo("orders");
    }

    @Test
    void aPeerThatReadsOnlyKeysFindsTheOverrideAndItsEndUnderBothNames() throws Exception {
        drain("app", OverrideScope.CLUSTER);
        node.reload(file("orders=1"));
        assertThat(sharedKeys()).containsExactlyInAnyOrder("app/default", "orders/default");

        restore("orders", OverrideScope.CLUSTER);
        assertThat(sharedKeys()).isEmpty();
    }

    @Test
    void aNewNodeWithEitherNameGetsTheOverride() throws Exception {
        node.reload(file("orders=1"));
        drain("orders", OverrideScope.CLUSTER);
        for (String name : List.of("app", "orders")) {
            try (OverrideNode peer = new OverrideNode("n1", clocks, file(name + "=1"))) {
                peer.receiveFrom(node);
                assertThat(drained(peer)).isEqualTo(name);
            }
        }
    }

    @Test
    void theRenamesThatAreRememberedAreLimited() throws Exception {
        drain("app", OverrideScope.CLUSTER);
        PoolIdentities first = PoolIdentities.of(file("app=1"));
        for (String prefix : List.of("a", "b", "c")) {
            var servers = new LinkedHashMap<String, String>();
            for (int i = 0; i < OverrideRecords.MAX_RENAMES + 10; i++) {
                servers.put(prefix + i, "servers " + i);
            }
            servers.put(prefix, first.servers().getOrDefault("app", ""));
            node.decisions.movePools(new PoolIdentities(servers));
        }

        assertThat(node.decisions.view().active(PoolRenames.KIND))
                .filteredOn(Decision::shared)
                .hasSize(OverrideRecords.MAX_RENAMES);
        assertThat(node.overrides.active())
                .extracting(active -> active.override().scope().pool())
                .containsExactly("c");
    }
}
