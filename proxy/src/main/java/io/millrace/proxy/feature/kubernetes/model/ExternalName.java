package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * The target of an ExternalName Service, which the operator has allowed. A tenant may control its DNS records, so each address is
 * checked too.
 *
 * @param isListed whether an entry other than {@code *} allows it
 */
@NullMarked
record ExternalName(String name, int port, boolean isListed) {

    private static final Pattern NAME = Pattern.compile("(?=.{1,253}$)[a-z0-9-]{1,63}(?:\\.[a-z0-9-]{1,63})*");
    private static final Pattern IN_CLUSTER = Pattern.compile(".*\\.(?:svc|pod)(?:\\..*)?");

    /** Loopback, link-local, multicast, and the metadata services of clouds. */
    private static final Networks FORBIDDEN = networks(
            "0.0.0.0/8",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "224.0.0.0/4",
            "100.100.100.200",
            "168.63.129.16",
            "::/127",
            "fe80::/10",
            "ff00::/8",
            "fd00:ec2::/32",
            "fd20:ce::254");

    /** Where clusters have their pods and Services, and the NAT64 prefixes, which can lead there. */
    private static final Networks PRIVATE = networks(
            "10.0.0.0/8",
            "100.64.0.0/10",
            "172.16.0.0/12",
            "192.0.0.0/24",
            "192.168.0.0/16",
            "198.18.0.0/15",
            "240.0.0.0/4",
            "fc00::/7",
            "fec0::/10",
            "64:ff9b::/32");

    /** A record, so that an unchanged pool stays equal. */
    private record Allowed(ExternalName target, int checkPort, OwnSockets own) implements Predicate<InetAddress> {
        @Override
        public boolean test(InetAddress address) {
            return !FORBIDDEN.contains(address)
                    && (target.isListed || !PRIVATE.contains(address))
                    && !own.contains(address, target.port)
                    && (checkPort == 0 || !own.contains(address, checkPort));
        }
    }

    private static Networks networks(String... blocks) {
        return new Networks(Stream.of(blocks).map(Cidr::parse).toList(), List.of(), false);
    }

    /** @param port an entry of the Service's ports */
    static ExternalName of(Set<String> allowed, ObjectKey service, JsonNode spec, JsonNode port)
            throws UnresolvedException {
        String name = EndpointConfig.withoutFinalDot(spec.path("externalName").asString(""));
        boolean isValid = NAME.matcher(name).matches();
        boolean inCluster = IN_CLUSTER.matcher(name).matches();
        boolean isListed = isValid
                && HostClaim.patternsOf(name).stream()
                        .filter(allowed::contains)
                        .anyMatch(
                                entry -> !inCluster || IN_CLUSTER.matcher(entry).matches());
        if (!isListed && (!isValid || inCluster || !allowed.contains("*"))) {
            throw new UnresolvedException(
                    "InvalidKind",
                    service + " is an ExternalName for " + Refused.quoted(name)
                            + ", which kubernetes.external-names does not list");
        }
        int number = port.path(port.path("targetPort").asInt(0) > 0 ? "targetPort" : "port")
                .asInt(0);
        if (number < 1 || number > 65_535) {
            throw new UnresolvedException("BackendNotFound", service + " has no TCP port " + number);
        }
        return new ExternalName(name, number, isListed);
    }

    ServicePool.Built addTo(PoolConfig pool, int checkPort, OwnSockets own, List<String> warnings) {
        var allowed = new Allowed(this, checkPort, own);
        InetAddress literal = IpLiteral.parseOrNull(name);
        if (literal != null && !allowed.test(literal)) {
            return new ServicePool.Built(pool, 0, List.of("its externalName " + name + " is not an allowed address"));
        }
        // Without the final dot, the search domains would turn SERVICE.NAMESPACE into a name of the cluster.
        String absolute = name + ".";
        var endpoint = new EndpointConfig(
                literal == null
                        ? InetSocketAddress.createUnresolved(absolute, port)
                        : new InetSocketAddress(literal, port),
                literal == null ? absolute : null,
                Resolve.ALL,
                1,
                AdminState.READY,
                AdminState.READY,
                null,
                null,
                false,
                null,
                allowed);
        return new ServicePool.Built(
                pool.with(List.of(pool.zones().get(0).with(List.of(endpoint)))),
                EndpointConfig.MAX_UNTRUSTED_ADDRESSES,
                List.copyOf(warnings));
    }
}
