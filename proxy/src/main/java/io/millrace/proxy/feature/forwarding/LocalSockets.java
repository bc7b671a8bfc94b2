package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Reads the TCP sockets of this network namespace from {@code /proc}. */
@NullMarked
final class LocalSockets {
    private static final Pattern SOCKET = Pattern.compile(
            "^ *\\d+: (\\p{XDigit}+):(\\p{XDigit}{4}) (\\p{XDigit}+):(\\p{XDigit}{4}) (\\p{XDigit}{2}) ");
    private static final Set<String> TIME_WAIT_OR_LISTEN = Set.of("06", "0A");

    private LocalSockets() {}

    /** The clients that are connected to a socket at this address. */
    static Set<FlowKey> clients(InetSocketAddress local) throws IOException {
        Set<FlowKey> clients = new HashSet<>();
        for (Path file : List.of(Path.of("/proc/thread-self/net/tcp"), Path.of("/proc/thread-self/net/tcp6"))) {
            try (Stream<String> lines = Files.exists(file) ? Files.lines(file) : Stream.empty()) {
                lines.map(SOCKET::matcher)
                        .filter(Matcher::find)
                        .filter(line -> !TIME_WAIT_OR_LISTEN.contains(line.group(5))
                                && address(line, 1).equals(local))
                        .map(line -> address(line, 3))
                        .forEach(client ->
                                clients.add(FlowKey.of(client.getAddress().getAddress(), client.getPort())));
            }
        }
        return clients;
    }

    /** The kernel prints each 32-bit word in host byte order. */
    private static InetSocketAddress address(Matcher line, int group) {
        String hex = line.group(group);
        ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < hex.length(); at += 8) {
            bytes.putInt(HexFormat.fromHexDigits(hex, at, at + 8));
        }
        return new InetSocketAddress(IpLiteral.ofBytes(bytes.array()), HexFormat.fromHexDigits(line.group(group + 1)));
    }
}
