package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The namespace that has each port. It keeps a port while one of its Gateways names it, because an older Gateway could
 * otherwise be edited to take all its requests. The {@link HostRecord} has a line {@code port NUMBER NAMESPACE} for each.
 */
@NullMarked
public final class PortOwners {
    private static final String PREFIX = "port ";

    /** What the hosts leave of a ConfigMap. */
    private static final int MAX_CHARACTERS = 48_000;

    private record Claim(int port, String namespace) {
        String line() {
            return PREFIX + port + " " + namespace;
        }
    }

    /** Adds the current ports to a record of hosts. */
    public record AddTo(HostRecord hosts) implements Inputs.Query<HostRecord> {
        @Override
        public HostRecord compute(Inputs inputs) {
            List<String> ports = inputs.get(new Gateways.FindAll()).portLines();
            String wanted = Stream.concat(
                            hosts.wanted().lines().filter(line -> !line.startsWith(PREFIX)), ports.stream())
                    .map(line -> line + "\n")
                    .collect(Collectors.joining());
            return new HostRecord(hosts.stored(), wanted, hosts.isFull());
        }
    }

    /** A change of the recorded hosts stops at this step. */
    private record StoredLines() implements Inputs.Query<List<String>> {
        @Override
        public List<String> compute(Inputs inputs) {
            return HostRecord.text(inputs.object(HostRecord.key(inputs.settings())))
                    .lines()
                    .filter(line -> line.startsWith(PREFIX))
                    .toList();
        }
    }

    private final Map<Integer, Claim> byPort = new LinkedHashMap<>();

    PortOwners(Inputs inputs, List<ApiObject> gateways) {
        Map<String, Claim> named = gateways.stream()
                .flatMap(gateway -> gateway.json()
                        .at("/spec/listeners")
                        .valueStream()
                        .map(listener -> new Claim(
                                listener.path("port").asInt(), gateway.key().namespace())))
                .distinct()
                .collect(Collectors.toMap(Claim::line, claim -> claim));
        inputs.get(new StoredLines()).stream()
                .map(named::get)
                .filter(Objects::nonNull)
                .forEach(claim -> byPort.putIfAbsent(claim.port(), claim));
    }

    /** Returns false if another namespace has the port. */
    boolean claim(int port, String namespace) {
        Claim claim = new Claim(port, namespace);
        return byPort.computeIfAbsent(port, unused -> claim).equals(claim);
    }

    /** Earliest first, so that a new port displaces none from the record. */
    List<String> lines() {
        NamespaceQuota room = new NamespaceQuota(MAX_CHARACTERS);
        return byPort.values().stream()
                .filter(claim -> room.take(claim.namespace(), claim.line().length() + 1L))
                .map(Claim::line)
                .toList();
    }
}
