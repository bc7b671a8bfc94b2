package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.OwnNameServer;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * Where this node and its replicas listen. An endpoint there would open the admin API or an internal listener to a
 * tenant, or send requests in a circle.
 */
@NullMarked
public record OwnSockets(Set<InetAddress> addresses, Set<Integer> ports) {

    /** @param isUdp whether the endpoints get datagrams */
    record Find(boolean isUdp) implements Inputs.Query<OwnSockets> {
        @Override
        public OwnSockets compute(Inputs inputs) {
            KubernetesConfig settings = inputs.settings();
            Set<InetAddress> addresses = new HashSet<>(inputs.machine().addresses());
            addresses.addAll(settings.addresses());
            List<String> published = new ArrayList<>(inputs.get(new PublishedAddresses()));
            published.addAll(PublishedAddresses.clusterIps(inputs, settings.publishService()));
            Set<Integer> ports = new HashSet<>();
            for (GatewayService service : inputs.get(new GatewayService.FindAll())) {
                published.addAll(service.addresses());
                published.addAll(PublishedAddresses.clusterIps(inputs, service.key()));
                ports.addAll(service.privatePorts().values());
            }
            if (settings.publishService() != null) {

                ServicePool.slices(inputs, settings.publishService()).stream()
                        .flatMap(slice -> slice.findValues("addresses").stream())
                        .flatMap(JsonNode::valueStream)
                        .forEach(address -> published.add(address.asString("")));
            }
            published.stream()
                    .map(IpLiteral::parseOrNull)
                    .filter(Objects::nonNull)
                    .forEach(addresses::add);

            for (InetSocketAddress bind : ofFile(inputs.file(), Set.of(), isUdp)) {
                addresses.add(bind.getAddress());
                ports.add(bind.getPort());
            }
            inputs.all(ObjectKind.GATEWAY).stream()
                    .map(gateway -> gateway.json().path("spec"))
                    .filter(spec -> spec.path("gatewayClassName").asString("").equals(settings.className()))
                    .flatMap(spec -> spec.path("listeners").valueStream())
                    .forEach(listener -> ports.add(listener.path("port").asInt(0)));
            return new OwnSockets(addresses, ports);
        }
    }

    /**
     * The TCP addresses that a configuration file binds, without those of the named listeners.
     *
     * @param withUdp adds the UDP ones. The TCP ones count for UDP too, because HTTP/3, DNS and the cluster use both
     */
    public static List<InetSocketAddress> ofFile(Config file, Set<String> exceptListeners, boolean withUdp) {
        List<InetSocketAddress> binds = new ArrayList<>();
        file.listeners().stream()
                .filter(listener ->
                        (withUdp || listener.protocol() != Protocol.UDP) && !exceptListeners.contains(listener.name()))
                .forEach(listener -> binds.addAll(listener.binds()));
        Stream.ofNullable(file.admin()).forEach(admin -> binds.add(admin.bind()));
        Stream.ofNullable(file.cluster()).forEach(cluster -> binds.add(cluster.bind()));
        Stream.ofNullable(file.find(OwnNameServer.class)).forEach(dns -> binds.addAll(dns.binds()));
        return binds;
    }

    boolean contains(InetAddress address, int port) {
        return ports.contains(port) && (address.isLoopbackAddress() || addresses.contains(address));
    }
}
