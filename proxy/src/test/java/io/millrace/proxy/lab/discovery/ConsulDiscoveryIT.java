package io.millrace.proxy.lab.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node follows a real Consul, through its HTTP API and through its SRV records. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
class ConsulDiscoveryIT {
    private static final String SRV = "srv: { name: shop.service.consul, servers: [ \"127.0.0.1:8600\" ] }";

    @BeforeEach
    void skipWithoutConsul() {
        Programs.consul();
    }

    @Test
    @Tag("discovery")
    void noRequestIsLostToDeploymentsZoneLossesOrOutagesOfTheApi(@TempDir Path directory) throws Exception {
        try (ConsulAgent consul = new ConsulAgent(directory);
                DiscoveryScenario scenario = new DiscoveryScenario(
                        directory, consul, "consul: { service: shop }", DiscoveryScenario.ROLES)) {
            scenario.replaceEveryInstance();
            scenario.reportThePrimaryZoneNotReady();
            scenario.loseThePrimaryZone();
            scenario.freezeTheRegistry();
            scenario.killAndRestartTheRegistry();
        }
    }

    /** Consul gives all records one priority; {@link SrvPriorityIT} has two. */
    @Test
    @Tag("discovery")
    void noRequestIsLostToDeploymentsOrOutagesOfTheNameServer(@TempDir Path directory) throws Exception {
        try (ConsulAgent consul = new ConsulAgent(directory);
                DiscoveryScenario scenario = new DiscoveryScenario(directory, consul, SRV, "")) {
            scenario.replaceEveryInstance();
            scenario.freezeTheRegistry();
            scenario.killAndRestartTheRegistry();
        }
    }

    /** Consul cuts a UDP response with so many records, and does not set the truncation flag. */
    @Test
    void theFirstSetHasAll29SrvRecords(@TempDir Path directory) throws Exception {
        try (ConsulAgent consul = new ConsulAgent(directory)) {
            Set<String> addresses = new HashSet<>();
            for (int i = 1; i <= 29; i++) {
                consul.register("10.1.0." + i, DiscoveryScenario.PRIMARY, "passing");
                addresses.add("10.1.0." + i + ":" + ServiceInstance.PORT);
            }
            try (DiscoveringNode node = new DiscoveringNode(directory, 9901, SRV, "")) {
                node.awaitEndpoints("any endpoint", all -> !all.isEmpty());
                assertThat(node.endpoints().keySet()).isEqualTo(addresses);
            }
        }
    }
}
