package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The addresses of one port that have the same servers and options, and so become one listener.
 *
 * @param servers the default server first
 * @param options of {@code listen}, such as ssl. One server's options apply to the whole socket
 * @param ipv4Servers the servers that do not listen on its IPv6 addresses
 */
@NullMarked
record ListenSocket(
        List<String> addresses,
        Directive listen,
        List<NginxScope> servers,
        Set<String> options,
        Set<NginxScope> ipv4Servers) {

    private static final Set<String> OPTIONS = Set.of("ssl", "http2", "proxy_protocol", "udp");
    /** The option of a [::] socket that would also get the IPv4 clients, because no other socket takes them all. */
    static final String IPV6_ONLY = "ipv6only";

    private static final String PORT = "(?:[1-9][0-9]{0,4}|\\$\\{\\w+})";
    private static final int MAX_RANGE = 64;

    /** Groups the servers of an {@code http} or {@code stream} block. */
    static List<ListenSocket> of(List<NginxScope> servers, boolean stream, Translation out) {
        Map<String, ListenSocket> byAddress = new LinkedHashMap<>();
        for (NginxScope server : servers) {
            for (Directive listen : server.own("listen").isEmpty() ? List.of(server.block()) : server.own("listen")) {
                for (String address :
                        listen.name().equals("listen") ? addresses(listen, stream, out) : List.of(":80")) {
                    byAddress
                            .computeIfAbsent(
                                    address + listen.args().contains("udp"),
                                    key -> new ListenSocket(
                                            new ArrayList<>(List.of(address)),
                                            listen,
                                            new ArrayList<>(),
                                            new TreeSet<>(),
                                            new HashSet<>()))
                            .add(server, listen);
                }
            }
        }
        Map<List<Object>, ListenSocket> merged = new LinkedHashMap<>();
        for (ListenSocket socket : byAddress.values()) {
            String address = socket.addresses.get(0);
            if (address.startsWith("[::]:") && !byAddress.containsKey(":" + socket.port() + socket.has("udp"))) {
                socket.options.add(IPV6_ONLY);
            }
        }
        for (ListenSocket socket : byAddress.values()) {
            String address = socket.addresses.get(0);
            String any = (address.startsWith("[") ? "[::]:" : ":") + socket.port();
            ListenSocket wildcard = address.equals(any) ? null : byAddress.get(any + socket.has("udp"));
            if (wildcard == null) {
                ListenSocket same = merged.putIfAbsent(List.of(socket.port(), socket.servers, socket.options), socket);
                if (same != null) {
                    same.addresses.add(address);
                }
            } else if (!wildcard.servers.equals(socket.servers)
                    || Stream.of("ssl", "proxy_protocol")
                            .anyMatch(option -> wildcard.has(option) != socket.has(option))) {
                out.refusedGuard(
                        socket.listen,
                        "Millrace cannot bind one address beside all addresses of a"
                                + " port, so this one is left out; name each address");
            }
        }
        List<ListenSocket> sockets = new ArrayList<>(merged.values());
        for (ListenSocket ipv4 : merged.values()) {
            if (ipv4.addresses.equals(List.of(":" + ipv4.port()))) {
                sockets.removeIf(ipv4::tryAbsorb);
            }
        }
        return sockets;
    }

    /** Takes over the IPv6 socket of this port if that only lacks some named servers, so that routes are written once. */
    private boolean tryAbsorb(ListenSocket ipv6) {
        boolean fits = ipv6.addresses.equals(List.of("[::]:" + port()))
                && options.equals(ipv6.options)
                && servers.containsAll(ipv6.servers)
                && servers.get(0) == ipv6.servers.get(0)
                && !has("proxy_protocol")
                && servers.stream().allMatch(server -> server.find("set_real_ip_from") == null);
        if (!fits) {
            return false;
        }
        List<NginxScope> own = servers.stream()
                .filter(server -> !ipv6.servers.contains(server))
                .toList();
        Set<String> names = ipv6.servers.stream()
                .flatMap(server -> ServerNameOrder.names(server).stream())
                .collect(Collectors.toSet());
        if (own.stream().anyMatch(server -> !Collections.disjoint(names, ServerNameOrder.names(server)))) {
            return false;
        }
        ipv4Servers.addAll(own);
        return addresses.addAll(ipv6.addresses);
    }

    boolean has(String option) {
        return options.contains(option);
    }

    /** "" for a Unix socket. */
    String port() {
        String address = addresses.get(0);
        return address.startsWith("unix:") ? "" : address.substring(address.lastIndexOf(':') + 1);
    }

    /** Whether its first server listens on several ports with this protocol, and on no Unix socket. */
    boolean hasSeveralPorts() {
        List<String> ports = servers.getFirst().own("listen").stream()
                .filter(each -> each.args().contains("udp") == has("udp"))
                .map(each -> each.arg(0).replaceFirst("^(?!unix:).*:", ""))
                .flatMap(port -> Stream.of(port.split("-", -1)))
                .distinct()
                .toList();
        return ports.size() > 1 && ports.stream().allMatch(port -> port.matches(PORT));
    }

    /** Starts the listener. */
    Mapping addTo(Translation out, String protocol) {
        Mapping listener = out.addListener(protocol + "-" + port())
                .put("bind", Mapping.oneOrList(addresses))
                .put("protocol", protocol);
        if (port().isEmpty()) {
            listener.child("socket").put("mode", "0666");
            if (hasAddressRules()) {
                out.refusedGuard(
                        listen,
                        "a client of a Unix socket has the address 127.0.0.1 in Millrace, and"
                                + " none in nginx; check the listener's address rules");
            }
        }
        if (deniesIpv4()) {
            listener.child("access").put("deny", List.of(AddressRules.ANY_IPV4));
            out.differs(listen, listener, "[::] also binds IPv4, so access disconnects those clients");
        } else if (has(IPV6_ONLY)) {
            out.refusedGuard(listen, "[::] also binds IPv4; keep only IPv6 addresses in proxy-protocol.from");
        }
        if (has("proxy_protocol")) {
            List<String> trusted = trustedProxies(out);
            listener.child("proxy-protocol").put("from", trusted.isEmpty() ? AddressRules.ANYONE : trusted);
            out.differs(
                    listen,
                    listener,
                    "only the addresses in proxy-protocol.from may connect,"
                            + " and the header's address always is the client's");
            if (trusted.isEmpty() && dependsOnAddresses()) {
                out.refusedGuard(
                        listen, "anyone could claim an allowed address; limit proxy-protocol.from to your proxies");
            }
        }
        return listener;
    }

    /** With the PROXY protocol, {@code access} sees the address in the header, and so cannot keep IPv4 out. */
    boolean deniesIpv4() {
        return has(IPV6_ONLY) && !has("proxy_protocol");
    }

    /** Whether a client gains anything from claiming another address. */
    boolean dependsOnAddresses() {
        return hasAddressRules()
                || servers.stream()
                        .anyMatch(server ->
                                server.reachable().anyMatch(each -> each.name().matches("limit_req|limit_conn")));
    }

    /** The {@code set_real_ip_from} of the first server that has any. */
    List<String> trustedProxies(Translation out) {
        List<String> blocks = new ArrayList<>();
        for (Directive from : servers.stream()
                .map(server -> server.all("set_real_ip_from"))
                .filter(all -> !all.isEmpty())
                .findFirst()
                .orElse(List.of())) {
            Cidr block = AddressRules.block(from.arg(0));
            if (block != null || from.arg(0).matches("\\$\\{\\w+}")) {
                blocks.add(block == null ? from.arg(0) : AddressRules.text(block));
            } else if (hasAddressRules()) {
                out.refusedGuard(from, "Millrace trusts proxies only by IP address; add theirs to the listener");
            } else {
                out.differs(from, "left out, because Millrace trusts proxies only by IP address");
            }
        }
        return blocks.stream().distinct().toList();
    }

    boolean hasAddressRules() {
        return servers.stream()
                .anyMatch(server -> !server.all("allow", "deny", "geo").isEmpty()
                        || hasAddressRules(server.block())
                        || server.all("map").stream().anyMatch(ListenSocket::hasAddressRules));
    }

    private static boolean hasAddressRules(Directive directive) {
        return (directive.name().matches("allow|deny") && !directive.arg(0).equals("all"))
                || (directive.name().matches("if|set|map")
                        && String.join(" ", directive.args()).contains("remote_addr"))
                || directive.children().stream().anyMatch(ListenSocket::hasAddressRules);
    }

    private void add(NginxScope server, Directive listen) {
        boolean isDefault =
                listen.args().contains("default_server") || listen.args().contains("default");
        if (isDefault || !servers.contains(server)) {
            servers.remove(server);
            servers.add(isDefault ? 0 : servers.size(), server);
        }
        listen.args().stream().filter(OPTIONS::contains).forEach(options::add);
        Stream.of("ssl", "http2").filter(server::isOn).forEach(options::add);
    }

    /** An HTTP server needs a listener for each port of a range, because its routes may contain the port. */
    private static List<String> addresses(Directive listen, boolean stream, Translation out) {
        String text = listen.arg(0)
                .replaceFirst("^(?:\\*|0\\.0\\.0\\.0)(?::|$)", ":")
                .replaceFirst("^\\[[0:]+]", "[::]")
                .replaceFirst("^localhost\\b", "127.0.0.1");
        String address = text.matches(PORT + "(?:-[0-9]+)?")
                ? ":" + text
                : text.matches(".*:" + PORT + "(?:-[0-9]+)?|unix:.*") ? text : text.replaceFirst(":?$", ":80");
        String host = address.substring(0, address.lastIndexOf(':'));
        String[] ports = address.substring(host.length() + 1).split("-", -1);
        if (listen.args().contains("quic") || listen.args().contains("http3")) {
            out.needsAction(listen, "left out; to serve HTTP/3, add http3: on to the https listener");
        } else if (address.startsWith("unix:")) {
            return List.of(address);
        } else if (!host.isEmpty()
                && !EnvTemplates.occursIn(host)
                && IpLiteral.parseOrNull(host.replaceAll("[\\[\\]]", "")) == null) {
            out.refusedGuard(listen, "Millrace binds IP addresses, not names; write the address");
        } else if (ports.length == 1 || stream) {
            return host.equals("[::]") && listen.args().contains("ipv6only=off")
                    ? List.of(address.substring(host.length()), address)
                    : List.of(address);
        } else if (address.matches(".*:[0-9]{1,5}-[0-9]{1,5}")
                && Integer.parseInt(ports[1]) - Integer.parseInt(ports[0]) < MAX_RANGE) {
            return IntStream.rangeClosed(Integer.parseInt(ports[0]), Integer.parseInt(ports[1]))
                    .mapToObj(port -> host + ":" + port)
                    .toList();
        } else {
            out.refusedGuard(listen, "a range of more than " + MAX_RANGE + " ports; list those that are needed");
        }
        return List.of();
    }
}
