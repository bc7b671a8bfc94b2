package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the client behind trusted proxies.
 *
 * <p>Each proxy appends its peer to X-Forwarded-For, so the list is read from the right, over all header lines. The
 * first address that is not a trusted proxy is the client. What stands left of it is the client's own claim. An entry
 * that is no address ends the search at the proxy that wrote it.
 */
@NullMarked
public final class RealClient {
    private static final int MAX_HOPS = 64;

    private RealClient() {}

    /** The client of a request from {@code peer}, which must be a trusted proxy. Only its address is known. */
    public static Client behind(Client peer, RequestHead head, Networks trusted) {
        InetAddress address = search(head, trusted);
        return address == null ? peer : Client.of(new InetSocketAddress(address, 0), peer.address());
    }

    private static @Nullable InetAddress search(RequestHead head, Networks trusted) {
        byte[] bytes = head.bytes();
        InetAddress found = null;
        int hops = 0;
        for (int field = head.fieldCount() - 1; field >= 0; field--) {
            if (!wasForwardedFor(head, field)) {
                continue;
            }
            for (int end = head.valueEnd(field); end > head.valueStart(field); ) {
                int start = end;
                while (start > head.valueStart(field) && bytes[start - 1] != ',') {
                    start--;
                }
                String entry = new String(bytes, start, end - start, ISO_8859_1).strip();
                end = start - 1;
                if (entry.isEmpty()) {
                    continue;
                }
                InetAddress address = parse(entry);
                if (address == null) {
                    return found;
                }
                found = address;
                if (!trusted.contains(address) || ++hops == MAX_HOPS) {
                    return found;
                }
            }
        }
        return found;
    }

    /** Looks at the line as it was received, so that header edits do not change who the client is. */
    private static boolean wasForwardedFor(RequestHead head, int field) {
        int start = head.nameStart(field);
        boolean erased = head.nameEnd(field) == start;
        if (!erased) {
            return head.received(field) && head.kind(field) == FieldName.X_FORWARDED_FOR;
        }
        String name = new String(head.bytes(), start, head.valueStart(field) - start, ISO_8859_1);
        return head.received(field) && name.strip().equalsIgnoreCase("X-Forwarded-For:");
    }

    /** Takes {@code 192.0.2.1}, {@code 192.0.2.1:80}, {@code 2001:db8::1} and {@code [2001:db8::1]:80}. */
    private static @Nullable InetAddress parse(String entry) {
        int colon = entry.lastIndexOf(':');
        boolean hasPort = colon > 0 && (entry.charAt(colon - 1) == ']' || entry.indexOf(':') == colon);
        if (hasPort && !entry.substring(colon + 1).chars().allMatch(c -> c >= '0' && c <= '9')) {
            return null;
        }
        String host = hasPort ? entry.substring(0, colon) : entry;
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        return IpLiteral.parseOrNull(bracketed ? host.substring(1, host.length() - 1) : host);
    }
}
