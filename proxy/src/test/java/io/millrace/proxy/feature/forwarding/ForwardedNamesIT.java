package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT4;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.udp.NameServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A failed handshake in the kernel counts for a name that does not exist, as a relay's failed connect does. */
@Timeout(180)
@ExtendWith(OwnNetwork.class)
@Tag("forwarding")
class ForwardedNamesIT {
    @Test
    void anAddressThatRefusesForwardedClientsIsForgotten() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                NameServer names = lab.hosts.get(0).call(NameServer::new)) {
            names.knows("db.test", "10.9.0.21");
            Node node = lab.start(0, """
                    dns: { servers: [ "%s" ], search: [] }
                    listeners: [ { name: db, bind: "10.8.0.1:7000", protocol: tcp, forwarding: nat, pool: db } ]
                    pools: [ { name: db, endpoints: [ "db.test:7500" ] } ]
                    """.formatted(names.address()));
            lab.connect(List.of(NAT4), 1, '!');
            assertThat(node.inForce().pools().get(0).endpoints()).hasSize(1);

            names.forgets("db.test");

            Await.until(
                    "no endpoint",
                    () -> node.inForce().pools().get(0).endpoints().isEmpty());
        }
    }
}
