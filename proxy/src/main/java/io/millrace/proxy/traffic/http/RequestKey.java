package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.RequestHead;

/**
 * The key by which a pool that hashes chooses the endpoint of a request.
 *
 * <p>What a request does not have, or has without a value, is replaced by the client's address.
 *
 * <p>Threading: any; nothing is allocated.
 */
final class RequestKey {

    private static final byte[] ROOT = {'/'};

    private RequestKey() {}

    static long of(KeyRule rule, RequestHead head, Client client) {
        long found = switch (rule.on()) {
            case SOURCE -> HeadPart.MISSING;
            case PATH -> HeadPart.range(head.pathStart(), head.pathEnd());
            case TARGET -> HeadPart.range(head.pathStart(), head.targetEnd());
            case HEADER -> HeadPart.header(head, rule.name());
            case COOKIE -> HeadPart.cookie(head, rule.name());
            case QUERY -> HeadPart.query(head, rule.name());
        };
        if (found != HeadPart.MISSING) {
            return HashKey.of(head.bytes(), HeadPart.start(found), HeadPart.end(found));
        }
        return switch (rule.on()) {
            case PATH, TARGET -> HashKey.of(ROOT, 0, ROOT.length);
            case SOURCE, HEADER, COOKIE, QUERY -> client.sourceKey().hash();
        };
    }
}
