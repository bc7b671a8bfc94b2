package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The demo's two regions and the traffic manager in front of them. DNS answers carry no port, so each region has its own
 * loopback address. The regions and the DNS server all use the port of the first sample server, so the demo needs no
 * further free port.
 */
@NullMarked
final class DemoRegions {

    private static final int REGION_A = 2;
    private static final int REGION_B = 3;

    /** False where only 127.0.0.1 is local, as on macOS. The demo then runs without regions. */
    static final boolean SUPPORTED = canBind(Loopback.address(REGION_A, 0));

    private DemoRegions() {}

    private static boolean canBind(InetSocketAddress address) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(address);
            return true;
        } catch (IOException notLocal) {
            return false;
        }
    }

    static List<SampleZone> servers(DemoPorts ports) {
        return SUPPORTED
                ? List.of(region("region-a", REGION_A, ports), region("region-b", REGION_B, ports))
                : List.of();
    }

    private static SampleZone region(String name, int host, DemoPorts ports) {
        return new SampleZone(name, List.of(new WebServer(name, Loopback.address(host, ports.firstServer()))));
    }

    /** The {@code gtm} section of the demo's configuration. */
    static String config(DemoPorts ports) {
        return !SUPPORTED ? "" : """
                gtm:
                  bind: "127.0.0.4:%1$d"
                  domains: [ { name: gtm.example.com, name-servers: [ ns1.example.com ] } ]
                  address-pools:
                    - name: region-a
                      addresses: [ 127.0.0.%2$d ]
                      capacity: 1000/s
                      demand: 200/s
                      health-check: { type: http, port: %1$d, interval: 1s }
                    - name: region-b
                      addresses: [ 127.0.0.%3$d ]
                      capacity: 1000/s
                      demand: 200/s
                      health-check: { type: http, port: %1$d, interval: 1s }
                  services:
                    - name: www.gtm.example.com
                      ttl: 5s
                      policies:
                        - { from: [ 203.0.113.0/24 ], default: [ region-b ], backup: [ region-a ], hold-down: 3s }
                        - { default: [ region-a ], backup: [ region-b ], hold-down: 3s }
                """.formatted(ports.firstServer(), REGION_A, REGION_B);
    }
}
