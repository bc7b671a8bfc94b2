package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.traffic.l4.udp.FlowKey;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.table.SessionTable;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/**
 * A look for the session of one client by what an operator knows of him, which the session does not notice.
 *
 * <p>Threading: any thread, one look each. Errors: {@link IllegalArgumentException} that says what was expected.
 */
final class ClientLook {

    private final Pool pool;
    private final List<SessionTable> tables;
    private final KeyedHash hashes;

    /** @param tables those of the pool */
    ClientLook(Pool pool, List<SessionTable> tables, HashSecret secret) {
        this.pool = pool;
        this.tables = tables;
        this.hashes = new KeyedHash(secret.first(), secret.second());
    }

    /** Who the client is bound to; null for nobody, or for one that the pool does not have any more. */
    Endpoint endpointOrNull(String client) {
        TableConfig.On on = pool.config().affinity().table().on();
        return switch (on) {
            case SOURCE -> {
                SourceKey source = SourceKey.of(address(client));
                yield endpointOrNull(source.kind(), source.number());
            }
            case FLOW -> hashed(FlowKey.clientOf(addressWithPort(client)));
            case HEADER, COOKIE, QUERY -> hashed(client.getBytes(StandardCharsets.UTF_8));
            case TLS_SESSION -> hashed(HexFormat.of().parseHex(client));
        };
    }

    private static InetAddress address(String client) {
        InetAddress address = IpLiteral.parseOrNull(client);
        if (address == null) {
            throw new IllegalArgumentException("not an address (expected: one such as 192.0.2.1 or 2001:db8::1)");
        }
        return address;
    }

    private static InetSocketAddress addressWithPort(String client) {
        int colon = client.lastIndexOf(':');
        String host = colon < 0 ? "" : client.substring(0, colon);
        String port = client.substring(colon + 1);
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        InetAddress address = IpLiteral.parseOrNull(bracketed ? host.substring(1, host.length() - 1) : host);
        if (address == null || !port.matches("[0-9]{1,5}") || Integer.parseInt(port) > 65_535) {
            throw new IllegalArgumentException("not an address with a port (expected: one such as 192.0.2.1:4711)");
        }
        return new InetSocketAddress(address, Integer.parseInt(port));
    }

    private Endpoint hashed(byte[] bytes) {
        return endpointOrNull(KeyKind.HASH64, hashes.hash64(bytes, 0, bytes.length));
    }

    private Endpoint endpointOrNull(KeyKind kind, long client) {
        long key = PoolTables.key(hashes, kind, client);
        for (SessionTable table : tables) {
            if (table.shape().kind() == kind) {
                long name = table.newReader().endpoint(0, key, NanoClock.now());
                return pool.endpoints().stream()
                        .filter(each ->
                                Mix.endpoint(pool.name(), each.identity().hostAndPort()) == name)
                        .findFirst()
                        .orElse(null);
            }
        }
        return null;
    }
}
