package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import java.util.List;
import javax.net.ssl.SNIHostName;

/**
 * The names by which TLS asks the endpoints of a pool, and which their certificates must be for.
 *
 * <p>Why: names of machines may have underscores, which no name in a handshake has (RFC 6066, section 3); every connection to such an
 * endpoint would fail.
 */
final class ExpectedNames {
    private static final String EXPECTED = "letters, digits and hyphens between dots";

    private final Reading reading;

    ExpectedNames(Reading reading) {
        this.reading = reading;
    }

    /** @param forAll the name for all endpoints in place of their own; null where none is said */
    void check(Located<String> forAll, List<Located<InetSocketAddress>> endpoints) {
        if (forAll == null) {
            endpoints.forEach(this::checkOwn);
        } else if (forAll.value() != null && !isAddress(forAll.value()) && !canBeAskedFor(forAll.value())) {
            reading.refuse(forAll.spot(), new Refused("name that TLS cannot ask for", EXPECTED), forAll.value());
        }
    }

    private void checkOwn(Located<InetSocketAddress> endpoint) {
        String name = endpoint.value().getHostString();
        if (endpoint.value().isUnresolved() && !canBeAskedFor(EndpointConfig.withoutFinalDot(name))) {
            reading.refuse(
                    endpoint.spot(),
                    new Refused("name that TLS cannot ask for", EXPECTED + ", or server-name in the pool's tls"),
                    name);
        }
    }

    private static boolean isAddress(String name) {
        return IpLiteral.parseOrNull(name) != null;
    }

    /** Digits and dots alone are an address to some and a name to others. */
    private static boolean canBeAskedFor(String name) {
        try {
            return !name.matches("[0-9.]+")
                    && !new SNIHostName(name).getAsciiName().isEmpty();
        } catch (IllegalArgumentException notAName) {
            return false;
        }
    }
}
