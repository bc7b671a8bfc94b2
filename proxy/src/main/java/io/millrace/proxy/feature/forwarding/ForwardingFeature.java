package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import io.millrace.proxy.net.tls.keys.Loading;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Forwards tcp and udp listeners with nftables, and copies their flows between the nodes of a cluster. */
@NullMarked
public final class ForwardingFeature implements Feature {
    /** Each forwarded address and port has its own hooks, which every packet of the host passes. */
    public static final int MAX_ADDRESSES = 64;

    /** Whether a listener can forward from this address. */
    public static boolean canForward(InetAddress ip) {
        return !(ip.isAnyLocalAddress()
                || ip.isLoopbackAddress()
                || ip.isLinkLocalAddress()
                || ip.isMulticastAddress());
    }

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.LISTENER ? List.of(ForwardingSpec.KEY) : List.of();
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return ForwardingSpec.build(root);
    }

    @Override
    public void check(Values root, Reading reading) {
        ForwardingChecks.check(root, reading);
    }

    /** Only warns, because the file may be meant for another host or user. */
    @Override
    public void checkFiles(Config config, Loading files) {
        Map<Binding, List<InetSocketAddress>> endpoints = new HashMap<>();
        ForwardingConfig.bindings(config)
                .forEach(binding -> endpoints.put(
                        binding,
                        binding.pool().zones().stream()
                                .flatMap(zone -> zone.endpoints().stream())
                                .map(EndpointConfig::address)
                                .toList()));
        if (!endpoints.isEmpty()) {
            try (Netlink netlink = new Netlink()) {
                HostRequirements.require(netlink);
                HostProblems.find(endpoints, netlink).forEach(problem -> files.warn(problem.text()));
                checkRules(config, files);
            } catch (IOException e) {
                files.warn("this host was not checked: " + e.getMessage());
            }
        }
    }

    private static void checkRules(Config config, Loading files) {
        for (Binding binding : ForwardingConfig.bindings(config)) {
            try {
                HostRequirements.requireRules(binding);
            } catch (IOException e) {
                files.warn(e.getMessage());
            }
        }
    }

    @Override
    public List<String> summary(Config config) {
        int count = ForwardingConfig.bindings(config).size();
        return count == 0 ? List.of() : List.of("forwarded addresses " + count);
    }

    @Override
    public List<String> explain(Config config, ListenerConfig listener) {
        return ForwardingConfig.bindings(config).stream()
                .filter(binding -> binding.listener().name().equals(listener.name()))
                .map(Binding::service)
                .map(service -> "kernel    forwarding: %s in table %s %s; endpoints see %s"
                        .formatted(
                                service.mode().word(),
                                service.family(),
                                service.table(),
                                service.mode() == Mode.NAT ? service.ip() : "the client and reply directly"))
                .toList();
    }

    @Override
    public List<Object> commands() {
        return List.of(new ForwardingCommand());
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new ForwardingPart(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new ForwardingStatusMember();
    }
}
