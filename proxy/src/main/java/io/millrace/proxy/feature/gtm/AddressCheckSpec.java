package io.millrace.proxy.feature.gtm;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Keywords;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CheckType;
import io.millrace.proxy.config.spec.HealthCheckSpec;
import io.millrace.proxy.config.spec.ProbeSpec;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * The {@code health-check} of an address pool. It has the keys of a balancer pool's check, but an address has no port or
 * TLS settings to take defaults from.
 */
@NullMarked
final class AddressCheckSpec implements ValueType<Values> {
    private static final OffOr KEYS = new OffOr(HealthCheckSpec.SECTION);
    private static final Map<CheckType, Integer> DEFAULT_PORTS = Map.of(
            CheckType.HTTP, 80, CheckType.HTTPS, 443, CheckType.TLS, 443, CheckType.ICMP, 0, CheckType.COMMAND, 0);

    @Override
    public @Nullable Values read(Node node, String path, Reading reading) {
        return NodeKind.text(node) && Keywords.is(((ScalarNode) node).getValue(), "none")
                ? null
                : KEYS.read(node, path, reading);
    }

    @Override
    public String expected() {
        return "off, or the keys of `pools[].health-check`";
    }

    @Override
    public Map<String, Object> schema() {
        return ConfigSchema.anyOf(KEYS.schema(), Keywords.schema(Section.OFF_WORDS));
    }

    /** Whether checks of this type have no default port. */
    static boolean needsPort(CheckType type) {
        return !DEFAULT_PORTS.containsKey(type);
    }

    /** The probe of a valid check. Certificates are for the name in {@code host} unless {@code server-name} is set. */
    static Probe probe(Values check) {
        Located<String> host = check.located(ProbeSpec.HOST);
        if (host == null || check.says(ProbeSpec.SERVER_NAME)) {
            return ProbeSpec.build(check);
        }
        String name = host.value().replaceFirst(":[0-9]+$", "").replace("[", "").replace("]", "");
        return ProbeSpec.build(
                check.with(ProbeSpec.SERVER_NAME, new Located<>(name.toLowerCase(Locale.ROOT), host.spot())));
    }

    /**
     * Where a valid check of one address goes.
     *
     * @param address an IP address or a host name, in canonical form
     * @param ownPort the address's {@code check-port}
     */
    static Target target(Values check, String address, @Nullable Integer ownPort) {
        Integer given = ownPort != null ? ownPort : check.of(HealthCheckSpec.PORT);
        int port = given != null ? given : DEFAULT_PORTS.getOrDefault(check.of(ProbeSpec.TYPE), 0);
        InetAddress ip = IpLiteral.parseOrNull(address);
        InetAddress asked = check.says(HealthCheckSpec.ADDRESS) ? check.of(HealthCheckSpec.ADDRESS) : ip;
        return new Target(
                asked == null ? InetSocketAddress.createUnresolved(address, port) : new InetSocketAddress(asked, port),
                ip == null ? address : null,
                check.of(HealthCheckSpec.SOURCE),
                Objects.requireNonNullElse(check.of(HealthCheckSpec.PROXY_PROTOCOL), ProxyHeader.NONE));
    }
}
