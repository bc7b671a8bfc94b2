package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node follows SRV records of two priorities on a real Unbound. */
@Tag("discovery")
@ExtendWith(OwnNetwork.class)
class SrvPriorityIT {
    @Test
    void noRequestIsLostWhenTheFirstPriorityFailsAndReturns(@TempDir Path directory) throws Exception {
        String source = "srv: { name: shop.test, servers: [ \"127.0.0.1:5300\" ] }";
        try (UnboundSrvZone zone = new UnboundSrvZone(directory);
                DiscoveryScenario scenario = new DiscoveryScenario(directory, zone, source, "")) {
            scenario.reportThePrimaryZoneNotReady();
            scenario.loseThePrimaryZone();
        }
    }
}
