package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Port;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The namespace that has each port. It keeps a port while one of its Gateways names it, because an older Gateway could
 * otherwise be edited to take all its requests. The {@link HostRecord} has a line {@code port NUMBER NAMESPACE} for each.
 * With {@code gateway-services}, a line {@code port NUMBER NAMESPACE GATEWAY} follows, which older readers skip.
 * They also skip a number that ends in {@code -udp}, and the lines of {@link ListenerHolders}.
 */
@NullMarked
public final class PortOwners {
    private static final String PREFIX = "port ";
    private static final Pattern CLAIM = Pattern.compile(PREFIX + "([0-9]{1,5})(-udp)? ([^ ]+)");

    /** What the hosts leave of a ConfigMap. */
    private static final int MAX_CHARACTERS = 48_000;

    private record Claim(Port port, String namespace) {
        String line() {
            return PREFIX + port + " " + namespace;
        }
    }

    /** Adds the current ports, and then the holders of listeners that fit, to a record of hosts. */
    public record AddTo(HostRecord hosts, List<String> holderLines) implements Inputs.Query<HostRecord> {
        @Override
        public HostRecord compute(Inputs inputs) {
            List<String> ports =
                    new ArrayList<>(inputs.get(new Gateways.FindAll()).portLines());
            var room = new NamespaceQuota(MAX_CHARACTERS
                    - ports.stream().mapToLong(line -> line.length() + 1L).sum());
            holderLines.stream()
                    .filter(line -> room.take(line.split(" ", -1)[2], line.length() + 1L))
                    .forEach(ports::add);
            String wanted = Stream.concat(
                            hosts.wanted().lines().filter(line -> !line.startsWith(PREFIX)), ports.stream())
                    .map(line -> line + "\n")
                    .collect(Collectors.joining());
            return new HostRecord(hosts.stored(), wanted, hosts.isFull());
        }
    }

    /** A change of the recorded hosts stops at this step. */
    record StoredLines() implements Inputs.Query<List<String>> {
        @Override
        public List<String> compute(Inputs inputs) {
            return HostRecord.text(inputs.object(HostRecord.key(inputs.settings())))
                    .lines()
                    .filter(line -> line.startsWith(PREFIX))
                    .toList();
        }
    }

    private final Map<Port, Claim> byPort = new LinkedHashMap<>();

    private final Map<Port, ObjectKey> holders = new HashMap<>();
    private final boolean recordsHolders;

    PortOwners(Inputs inputs, List<ApiObject> gateways) {
        recordsHolders = inputs.settings().gatewayServices() != null;
        Set<String> stored = recordsHolders ? Set.copyOf(inputs.get(new StoredLines())) : Set.of();
        for (ApiObject gateway : gateways) {
            for (JsonNode listener : gateway.json().at("/spec/listeners")) {
                Port port = Port.of(listener);
                if (stored.contains(holderLine(port, gateway.key()))) {
                    holders.putIfAbsent(port, gateway.key());
                }
            }
        }
        Map<String, Claim> named = gateways.stream()
                .flatMap(gateway -> gateway.json()
                        .at("/spec/listeners")
                        .valueStream()
                        .map(listener ->
                                new Claim(Port.of(listener), gateway.key().namespace())))
                .distinct()
                .collect(Collectors.toMap(Claim::line, claim -> claim));
        inputs.get(new StoredLines()).stream()
                .map(line -> named.containsKey(line) ? named.get(line) : ofLostGateway(inputs, line))
                .filter(Objects::nonNull)
                .forEach(claim -> byPort.putIfAbsent(claim.port(), claim));
    }

    /** A namespace whose Gateway did not fit into the memory may still name the port. */
    private static @Nullable Claim ofLostGateway(Inputs inputs, String line) {
        Matcher claim = CLAIM.matcher(line);
        return claim.matches() && inputs.shortage().lacks(ObjectKind.GATEWAY, claim.group(3))
                ? new Claim(new Port(Integer.parseInt(claim.group(1)), claim.group(2) != null), claim.group(3))
                : null;
    }

    static String holderLine(Port port, ObjectKey gateway) {
        return new Claim(port, gateway.namespace()).line() + " " + gateway.name();
    }

    Set<Port> portsOf(ObjectKey gateway) {
        return holders.keySet().stream()
                .filter(port -> gateway.equals(holders.get(port)))
                .collect(Collectors.toSet());
    }

    boolean isFreeFor(Port port, ObjectKey gateway) {
        Claim claim = new Claim(port, gateway.namespace());
        return byPort.getOrDefault(port, claim).equals(claim)
                && holders.getOrDefault(port, gateway).equals(gateway);
    }

    void claim(Port port, ObjectKey gateway) {
        byPort.put(port, new Claim(port, gateway.namespace()));
        holders.put(port, gateway);
    }

    /** Earliest first, so that a new port displaces none from the record. */
    List<String> lines() {
        NamespaceQuota room = new NamespaceQuota(MAX_CHARACTERS);
        return byPort.values().stream()
                .flatMap(claim -> Stream.concat(
                                Stream.of(claim.line()),
                                Stream.ofNullable(recordsHolders ? holders.get(claim.port()) : null)
                                        .map(holder -> holderLine(claim.port(), holder)))
                        .filter(line -> room.take(claim.namespace(), line.length() + 1L)))
                .toList();
    }
}
