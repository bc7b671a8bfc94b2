package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.Test;

class PortAlarmIT {

    /** Four ports stay in use, and the size of the range changes their share. */
    @Test
    void raisesAt80PercentAndResolvesBelow70() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.echo());
                TestNode node = TestNode.start(1, """
                        links: [ { name: line, source: 127.0.1.1 } ]
                        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: app } ]
                        pools: [ { name: app, via: line, endpoints: "%s" } ]
                        """.formatted(backend.address()));
                RawClient first = node.connect();
                RawClient second = node.connect();
                RawClient third = node.connect();
                RawClient fourth = node.connect()) {
            for (RawClient client : new RawClient[] {first, second, third, fourth}) {
                client.send("x").readExactly(1);
            }
            Links links = node.node().context().part(NodeLinks.class).links();
            PortAlarm alarm = new PortAlarm();
            assertThat(alarm.sample(links, 6, 0)).isEmpty();
            assertThat(alarm.sample(links, 5, 0)).extracting(Change::kind).containsExactly(Kind.PORTS_LOW);
            assertThat(alarm.sample(links, 5, 0)).isEmpty();
            assertThat(alarm.sample(links, 6, 0)).extracting(Change::kind).containsExactly(Kind.PORTS_OK);
        }
    }
}
