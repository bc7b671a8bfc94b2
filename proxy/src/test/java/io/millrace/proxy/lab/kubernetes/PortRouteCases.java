package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The cases about TCPRoutes and UDPRoutes. */
final class PortRouteCases {
    private static final int REPLY_MILLIS = 2000;

    private PortRouteCases() {}

    static void addTo(Map<String, Case> cases) {
        cases.put("TCPRouteInvalidBackendRefNonexistent", unresolved("TCP", 9300, "BackendNotFound"));
        cases.put("UDPRouteInvalidBackendRefNonexistent", unresolved("UDP", 5300, "BackendNotFound"));
        cases.put("TCPRouteInvalidCrossNamespaceBackendRef", unresolved("TCP", 9321, "RefNotPermitted"));
        cases.put("UDPRouteInvalidCrossNamespaceBackendRef", unresolved("UDP", 5300, "RefNotPermitted"));
        cases.put("TCPRouteInvalidNonTCPListener", notAllowed("only-allow-http-routes"));
        cases.put("UDPRouteNotAllowedByListeners", notAllowed("tls"));
        cases.put("TCPRouteMultipleRoutesAttachment", oldestWins("TCP", 9310, 3000));
        cases.put("UDPRouteMultipleRoutesAttachment", oldestWins("UDP", 5301, 8080));
        cases.put("TCPRouteParentRefAttachAll", serves("TCP", 9310, Collections.nCopies(4, "tcp-echo-attach-all")));
        cases.put(
                "UDPRouteParentRefAttachAllListeners",
                serves("UDP", 5310, Collections.nCopies(3, "udp-echo-attach-all")));
        cases.put(
                "TCPRouteParentRefPortAndSectionName",
                serves("TCP", 9300, List.of("tcp-echo-one", "tcp-echo-two", "tcp-echo-three")));
        cases.put(
                "UDPRouteParentRefPortAndSectionName",
                serves(
                        "UDP",
                        5300,
                        List.of("udp-echo-by-port", "udp-echo-by-section", "udp-echo-by-section-and-port")));
        cases.put("TCPRouteReferenceGrant", granted("TCP", 9320, "tcp-reference-grant-backend"));
        cases.put("UDPRouteReferenceGrant", granted("UDP", 5300, "udp-echo-reference-grant"));
        cases.put("TCPRouteWeightedRouting", weighted("TCP", 9300));
        cases.put("UDPRouteWeightedRouting", weighted("UDP", 5300));
        cases.put("UDPRoute", s -> {
            serves("UDP", 5300, List.of("udp")).check(s);
            s.supportedKinds("udp-gateway", "coredns", "UDPRoute");
            // The same number for TCP.
            s.add(route("TCP", "same-number", "udp-gateway", "tcp-backend", 3000));
            s.patch(
                    "Gateway",
                    "udp-gateway",
                    "[ { op: add, path: /spec/listeners/-, value: { name: tcp, port: 5300, protocol: TCP } } ]");
            serves("TCP", 5300, List.of("tcp-backend")).check(s);
            serves("UDP", 5300, List.of("udp")).check(s);
        });
    }

    private static String route(String protocol, String name, String gateway, String service, int port) {
        return """
                { apiVersion: gateway.networking.k8s.io/v1, kind: %sRoute, metadata: { name: %s },
                  spec: { parentRefs: [ { name: %s } ], rules: [ { backendRefs: [ { name: %s, port: %d } ] } ] } }
                """.formatted(protocol, name, gateway, service, port);
    }

    /** The app that replies to a new connection or flow. */
    private static String ask(String protocol, Client listener) throws IOException {
        if (protocol.equals("TCP")) {
            return Client.outcome(listener.send("/"));
        }
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(REPLY_MILLIS);
            socket.connect(new InetSocketAddress(listener.address(), listener.port()));
            socket.send(new DatagramPacket(new byte[1], 1));
            DatagramPacket reply = new DatagramPacket(new byte[100], 100);
            socket.receive(reply);
            return new String(reply.getData(), 0, reply.getLength(), StandardCharsets.US_ASCII);
        }
    }

    private static Client client(Scenario s, int port) throws Exception {
        return s.client(s.only("Gateway"), port, false);
    }

    /** The apps are those of consecutive ports. Their pods are new, so their EndpointSlices can follow the status. */
    private static Case serves(String protocol, int firstPort, List<String> apps) {
        return s -> {
            s.allValid();
            for (int index = 0; index < apps.size(); index++) {
                Client client = client(s, firstPort + index);
                String app = apps.get(index);
                eventually(() -> assertThat(ask(protocol, client)).isEqualTo(app));
            }
        };
    }

    private static Case unresolved(String protocol, int port, String reason) {
        return s -> {
            s.route(s.only("Route"), "Accepted", "ResolvedRefs=False/" + reason);
            Client client = client(s, port);
            assertThatIOException()
                    .isThrownBy(() -> ask(protocol, client))
                    .matches(e -> protocol.equals("UDP") || !(e instanceof SocketTimeoutException));
        };
    }

    private static Case notAllowed(String listener) {
        return s -> {
            s.route(s.only("Route"), "Accepted=False/NotAllowedByListeners");
            s.listener(s.only("Gateway"), listener, 0, "Programmed");
        };
    }

    private static Case granted(String protocol, int port, String app) {
        return s -> {
            serves(protocol, port, List.of(app)).check(s);
            s.delete("ReferenceGrant", s.only("ReferenceGrant"));
            unresolved(protocol, port, "RefNotPermitted").check(s);
        };
    }

    private static Case oldestWins(String protocol, int port, int backendPort) {
        String name = protocol.toLowerCase(Locale.ROOT);
        return s -> {
            // Within one second, the name decides.
            s.add(route(protocol, "younger", s.only("Gateway"), name + "-attach-backend-2", backendPort));
            s.listener(s.only("Gateway"), name, 2, "Programmed");
            serves(protocol, port, List.of(name + "-attach-backend-1")).check(s);
            Client client = client(s, port);
            for (int i = 0; i < 20; i++) {
                assertThat(ask(protocol, client)).isEqualTo(name + "-attach-backend-1");
            }
            s.delete("Route", name + "route-attach-older");
            eventually(() -> assertThat(ask(protocol, client)).isEqualTo(name + "-attach-backend-2"));
        };
    }

    private static Case weighted(String protocol, int port) {
        String prefix = protocol.toLowerCase(Locale.ROOT) + "-backend-v";
        return s -> {
            s.allValid();
            Client client = client(s, port);
            // One client may have only 1,000 UDP flows.
            eventually(() -> Scenario.assertSeventyToThirty(400, () -> ask(protocol, client), prefix + 1, prefix + 2));
        };
    }
}
