package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Addresses;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * The address of an endpoint: {@code host:port}, a host alone, or a URL without a path such as
 * {@code http://10.0.0.1:80/}.
 *
 * <p>The scheme supplies the default port and must agree with the pool's {@code tls}. It does not switch TLS on:
 * behind a layer-4 listener, {@code https://} could as well mean that the client's own TLS passes through.
 */
@NullMarked
final class EndpointAddressType implements ValueType<InetSocketAddress> {

    private record Written(InetSocketAddress address, String scheme) {}

    private static final String URL_FORM = "([A-Za-z][A-Za-z0-9+]*)://([^/?#]*)(.*)";
    private static final Pattern URL = Pattern.compile(URL_FORM);
    private static final Pattern PORT_RANGE = Pattern.compile(".*:[0-9]+-[0-9]+");
    private static final int MAX_URL = 2048;
    private static final List<String> SCHEMES = List.of("http", "https", "tcp", "udp");
    private static final Map<String, String> DEFAULT_PORTS = Map.of("http", ":80", "https", ":443");
    private static final ScalarType<InetSocketAddress> ADDRESS = UnixSocketSpec.orUnix(Addresses.poolEndpoint());
    private static final ScalarType<Written> WRITTEN = new ScalarType<>(
            ADDRESS.expected(),
            Set.of(Tag.STR),
            ConfigSchema.anyOf(ADDRESS.form(), Scalars.pattern(URL_FORM)),
            EndpointAddressType::parse);

    @Override
    public @Nullable InetSocketAddress read(Node node, String path, Reading reading) {
        Written written = WRITTEN.read(node, path, reading);
        if (written == null) {
            return null;
        }
        if (!written.scheme().isEmpty()) {
            reading.noteScheme(Spot.of(node, path), written.scheme());
        }
        reading.noteVariables((ScalarNode) node, path);
        return written.address();
    }

    private static Written parse(String text) throws Refused {
        if (UnixSocketSpec.namesSocket(text)) {
            return new Written(ADDRESS.parse().value(text), "");
        }
        Matcher url = URL.matcher(text);
        boolean inBounds = text.length() <= MAX_URL;
        if (inBounds && text.contains("@")) {
            throw Refused.unseen("user name or password in an endpoint", "host and port alone, such as 10.0.0.1:80");
        }
        if (inBounds && (text.contains(",") || text.contains(" "))) {
            throw new Refused(
                    "more than one address in",
                    "a list of addresses, with options as keys: [ a:80, { address: b:80, weight: 2 } ]");
        }
        if (inBounds && PORT_RANGE.matcher(text).matches()) {
            throw new Refused(
                    "port range in the endpoint", "the host alone, which gets each client on the port it chose");
        }
        if (!inBounds || !url.matches()) {
            return new Written(ADDRESS.parse().value(text), "");
        }
        if (!url.group(3).isEmpty() && !url.group(3).equals("/")) {
            throw Refused.unseen(
                    "path or query in an endpoint URL", "scheme, host and port alone; requests keep their own path");
        }
        String scheme = url.group(1).toLowerCase(Locale.ROOT);
        if (!SCHEMES.contains(scheme)) {
            throw new Refused("unknown scheme in", "host and port alone, or one of " + String.join(", ", SCHEMES));
        }
        String authority = url.group(2);
        boolean hasPort = authority.lastIndexOf(':') > authority.lastIndexOf(']');
        String port = hasPort ? "" : DEFAULT_PORTS.getOrDefault(scheme, "");
        return new Written(ADDRESS.parse().value(authority + port), scheme);
    }

    /** Refuses endpoint URLs whose scheme contradicts the pool's {@code tls}. */
    static void checkSchemes(Values pool, List<Located<InetSocketAddress>> endpoints, Reading reading) {
        boolean tls = pool.of(UpstreamSpec.TLS) != null;
        for (Located<InetSocketAddress> endpoint : endpoints) {
            String scheme = reading.schemeOrNull(endpoint.spot());
            if (!tls && "https".equals(scheme)) {
                reading.refuse(
                        endpoint.spot(),
                        "https:// endpoint in a pool without tls (expected: tls: {} in the pool to connect with TLS,"
                                + " or host:port to pass the client's bytes through)");
            } else if (tls && "http".equals(scheme)) {
                reading.refuse(
                        endpoint.spot(),
                        "http:// endpoint in a pool with tls (expected: https://, or the pool's tls left out)");
            }
        }
    }

    @Override
    public String expected() {
        return WRITTEN.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return WRITTEN.schema();
    }
}
