package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A pool of host names is resolved through the {@code dns} section and checked at its addresses. */
@ExtendWith(CleanState.class)
@Tag("lab")
class GtmHostNamesIT {

    private static String config(NameServer names, SwitchableCheck region) {
        return """
                dns: { servers: [ "%s" ] }
                gtm:
                  bind: 127.0.0.1:0
                  hold-down: 0s
                  domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                  address-pools:
                    - name: east
                      addresses: [ lb.east.test ]
                      health-check: { type: http, port: %d, interval: 50ms, longest-interval: 50ms, timeout: 5s }
                    - { name: west, addresses: [ 198.51.100.1 ] }
                  services: [ { name: www.gtm.example, policies: [ { default: east, backup: west } ] } ]
                """.formatted(names.address(), region.port());
    }

    private static void awaitAnswer(TestNode node, String expected) {
        Await.until(
                "the answer is " + expected,
                () -> NodeGtm.active(node.node().context())
                        .manager()
                        .status()
                        .table()
                        .policies()
                        .get(0)
                        .answers(ServiceQuery.Type.A)
                        .texts()
                        .equals(List.of(expected)));
    }

    @Test
    @ExpectedLog({"pool=gtm:", "lb.east.test"})
    void aHostNameIsCheckedAtItsStoredAddressAfterARestart(@TempDir Path state) throws Exception {
        try (NameServer names = new NameServer();
                SwitchableCheck region = new SwitchableCheck()) {
            names.knows("lb.east.test", "127.0.0.1");
            for (int start = 0; start < 2; start++) {
                region.passes(false);
                try (TestNode node = TestNode.startWithState(state, config(names, region))) {
                    awaitAnswer(node, "198.51.100.1");
                    region.passes(true);
                    awaitAnswer(node, "lb.east.test");
                }
                names.fails();
            }
        }
    }

    @Test
    @ExpectedLog("pool=gtm:")
    void aHostNameLeavesTheAnswersAndReturns() throws Exception {
        try (NameServer names = new NameServer();
                SwitchableCheck region = new SwitchableCheck()) {
            names.knows("lb.east.test", "127.0.0.1");
            region.passes(false);
            try (TestNode node = TestNode.start(config(names, region))) {
                awaitAnswer(node, "198.51.100.1");
                region.passes(true);
                awaitAnswer(node, "lb.east.test");
            }
        }
    }
}
