package io.millrace.proxy.feature.forwarding;

import static io.millrace.healthcheck.tier.Mode.NORMAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The two steps of a decision, in a real kernel. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
class SteeringIT {
    @Test
    void aDecisionHoldsBeforeTheBucketsAreRewritten(@TempDir Path unused) throws Exception {
        List<Service> services = List.of(ForwardingLab.NAT4, ForwardingLab.DIRECT6);
        try (ForwardingLab lab = new ForwardingLab(null);
                Netlink netlink = new Netlink()) {
            List<Pool> pools = lab.start(0, ForwardingLab.config(services, "", ""))
                    .inForce()
                    .pools();
            lab.awaitNewClients(services, 'a');
            lab.stop(0);
            for (Service service : services) {
                NftTable table = new NftTable(netlink, service);
                Steering steering = new Steering(table, service, new Targets(table, service));
                lab.hosts.get(0).call(() -> {
                    steering.attach();
                    return null;
                });
                Pool pool = pools.get(services.indexOf(service));
                pool.route(new Routing(NORMAL, List.of(new Routing.Lane(1, 1, new int[] {1}, new int[] {1}))));

                steering.follow(pool);
                assertThat(marksIn(table)).hasSize(2);
                lab.connect(List.of(service), 20, 'b');

                while (!steering.filled()) {
                    steering.fill();
                }
                assertThat(marksIn(table)).hasSize(1);
                lab.connect(List.of(service), 20, 'b');
            }
        }
    }

    private static Stream<Integer> marksIn(NftTable table) throws IOException {
        return table.list("buckets").stream()
                .map(element -> NftTable.number(element.data()))
                .distinct();
    }
}
