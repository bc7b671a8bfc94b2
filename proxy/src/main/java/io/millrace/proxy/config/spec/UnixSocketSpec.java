package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.SocketFileConfig;
import io.millrace.proxy.config.Transport;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Addresses of the form {@code unix:/path}, the listener key {@code socket}, and what cannot be combined with them. */
@NullMarked
public final class UnixSocketSpec {

    /** Linux has 108 bytes for a path. One is the final NUL, and the JDK keeps another free. */
    private static final int MAX_PATH = 106;

    private static final Pattern PATH = Pattern.compile("/[!-~]*[!-.0-~]");

    /** A port of a host that is called unix. */
    private static final Pattern HOST_AND_PORT = Pattern.compile("unix:[0-9]+");

    private static final Key<Integer> MODE = Key.withDefault(
            "mode",
            Scalars.text("three octal digits such as \"0660\"", 4, "0?[0-7]{3}", text -> Integer.parseInt(text, 8))
                    .expanding(Variables.Scope.ANYWHERE),
            "0660",
            "Permissions of the file. A client needs write permission");
    private static final Key<String> USER =
            Key.optional("user", account("user"), "the node's user", "Owner of the file");
    private static final Key<String> GROUP =
            Key.optional("group", account("group"), "the group of new files there", "Group of the file");

    static final Key<Values> SOCKET = Key.section(
            "socket", new Section(List.of(MODE, USER, GROUP)), "Permissions of the files of unix: addresses");

    private UnixSocketSpec() {}

    private static ScalarType<String> account(String kind) {
        return Scalars.text("the name or number of a " + kind, 64, "[A-Za-z0-9_][A-Za-z0-9_.@$-]*", text -> text)
                .expanding(Variables.Scope.ANYWHERE);
    }

    /** An address type that also takes {@code unix:/path}. */
    public static ScalarType<InetSocketAddress> orUnix(ScalarType<InetSocketAddress> type) {
        return new ScalarType<>(
                type.expected() + ", or unix:/path",
                type.tags(),
                ConfigSchema.anyOf(type.form(), Scalars.pattern(UnixAddress.PREFIX + PATH.pattern())),
                text -> namesSocket(text) ? parse(text) : type.parse().value(text));
    }

    static boolean namesSocket(String text) {
        return text.startsWith(UnixAddress.PREFIX)
                && !HOST_AND_PORT.matcher(text).matches();
    }

    private static InetSocketAddress parse(String text) throws Refused {
        String path = text.substring(UnixAddress.PREFIX.length()).replaceAll("/+", "/");
        if (path.length() > MAX_PATH) {
            throw new Refused("socket path of " + path.length() + " characters", "at most " + MAX_PATH);
        }
        if (!PATH.matcher(path).matches()) {
            throw new Refused(
                    "not a socket path", "an absolute file name in ASCII without spaces, such as unix:/run/app.sock");
        }
        return UnixAddress.of(path);
    }

    static SocketFileConfig build(Values listener) {
        Values socket = listener.of(SOCKET);
        return new SocketFileConfig(socket.of(MODE), socket.of(USER), socket.of(GROUP));
    }

    static void check(
            @Nullable Values node, List<Located<Values>> listeners, List<Located<Values>> pools, Reading reading) {
        List<Located<Values>> withSockets =
                pools.stream().filter(pool -> hasUnixEndpoint(pool.value())).toList();
        Set<String> unixPools = CrossChecks.namesOf(withSockets, _ -> true);
        if (node != null && (!unixPools.isEmpty() || listeners.stream().anyMatch(each -> hasUnixBind(each.value())))) {
            checkTransport(node, reading);
        }
        listeners.forEach(listener -> checkListener(listener.value(), unixPools, reading));
        for (Located<Values> pool : withSockets) {
            for (Located<Values> zone : CrossChecks.present(PoolSpec.zones(pool.value()))) {
                unixEndpoints(zone.value()).forEach(each -> checkEndpoint(pool.value(), zone.value(), each, reading));
            }
        }
    }

    private static void checkTransport(Values node, Reading reading) {
        Transport transport = node.of(NodeSpec.TRANSPORT);
        if (transport == Transport.NIO || transport == Transport.IO_URING) {
            reading.refuse(
                    node.located(NodeSpec.TRANSPORT).spot(),
                    "Unix socket on the " + transport.name().toLowerCase(Locale.ROOT)
                            + " transport (expected: auto or epoll, or no unix: addresses)");
        }
    }

    private static boolean hasUnixBind(Values listener) {
        return CrossChecks.present(listener.items(ListenerSpec.BIND)).stream()
                .anyMatch(bind -> UnixAddress.isUnix(bind.value()));
    }

    private static boolean hasUnixEndpoint(Values pool) {
        for (Located<Values> endpoint : PoolSpec.endpoints(pool)) {
            if (isUnix(endpoint.value())) {
                return true;
            }
        }
        return false;
    }

    private static List<Values> unixEndpoints(Values zone) {
        return CrossChecks.present(zone.items(PoolSpec.ENDPOINTS)).stream()
                .map(Located::value)
                .filter(UnixSocketSpec::isUnix)
                .toList();
    }

    private static boolean isUnix(Values endpoint) {
        InetSocketAddress address = endpoint.of(PoolSpec.ADDRESS);
        return address != null && UnixAddress.isUnix(address);
    }

    private static void checkListener(Values listener, Set<String> unixPools, Reading reading) {
        List<Located<InetSocketAddress>> binds = listener.items(ListenerSpec.BIND);
        boolean onlyIp = !binds.isEmpty()
                && binds.stream().allMatch(bind -> bind.value() != null && !UnixAddress.isUnix(bind.value()));
        if (onlyIp && listener.says(SOCKET)) {
            reading.refuse(
                    listener.located(SOCKET).spot(),
                    "socket without a Unix socket (expected: a bind such as unix:/run/web.sock, or the key left out)");
        }
        if (listener.of(ListenerSpec.PROTOCOL) != Protocol.UDP) {
            return;
        }
        for (Located<InetSocketAddress> bind : CrossChecks.present(binds)) {
            if (UnixAddress.isUnix(bind.value())) {
                reading.refuse(bind.spot(), "udp on a Unix socket (expected: an IP address with a port)");
            }
        }
        if (unixPools.contains(listener.of(ListenerSpec.POOL))) {
            reading.refuse(
                    listener.located(ListenerSpec.POOL).spot(),
                    new Refused("datagrams to a pool with Unix sockets", "a pool of IP addresses or host names"),
                    listener.of(ListenerSpec.POOL));
        }
    }

    private static void checkEndpoint(Values pool, Values zone, Values endpoint, Reading reading) {
        Spot spot = endpoint.located(PoolSpec.ADDRESS).spot();
        if (ViaSpec.of(pool, zone) != null) {
            reading.refuse(spot, "Unix socket behind a link (expected: a zone without via)");
        }
        Values check = pool.of(PoolSpec.HEALTH_CHECK);
        CheckType type = check == null ? null : check.of(ProbeSpec.TYPE);
        if (check == null || type == null) {
            return;
        }
        boolean port = check.says(HealthCheckSpec.PORT) || endpoint.says(CheckPortSpec.CHECK_PORT);
        if (check.says(HealthCheckSpec.ADDRESS)) {
            if (!port && type != CheckType.ICMP) {
                reading.refuse(
                        spot,
                        "a Unix socket has no port for health-check.address (expected: health-check.port or check-port)");
            }
        } else if (type == CheckType.UDP || type == CheckType.ICMP) {
            reading.refuse(
                    spot, type.word() + " check of a Unix socket (expected: another type, or health-check.address)");
        } else if (port || check.says(HealthCheckSpec.SOURCE)) {
            reading.refuse(
                    spot,
                    "check " + (port ? "port" : "source") + " for a Unix socket (expected: health-check.address too,"
                            + " or the key left out)");
        }
    }
}
