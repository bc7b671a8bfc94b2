package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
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

/** Reads the sockets of this network namespace from {@code /proc}. */
@NullMarked
final class LocalSockets {
    private static final Pattern SOCKET = Pattern.compile(
            "^ *\\d+: (\\p{XDigit}+):(\\p{XDigit}{4}) (\\p{XDigit}+):(\\p{XDigit}{4}) (\\p{XDigit}{2}) ");
    private static final Set<String> TIME_WAIT_OR_LISTEN = Set.of("06", "0A");

    private LocalSockets() {}

    /** The clients that are connected to a socket at this address. */
    static Set<FlowKey> clients(InetSocketAddress local) throws IOException {
        Set<FlowKey> clients = new HashSet<>();
        for (String file : List.of("tcp", "tcp6")) {
            try (Stream<String> lines = lines(file)) {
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

    /** Whether a process listens on exactly the address of a service, as its node does while it runs. */
    static boolean isBound(Service service) throws IOException {
        try (Stream<String> ipv4 = lines(service.protocol());
                Stream<String> ipv6 = lines(service.protocol() + "6")) {
            return Stream.concat(ipv4, ipv6)
                    .map(SOCKET::matcher)
                    .anyMatch(line -> line.find()
                            && line.group(4).equals("0000")
                            && address(line, 1).equals(service.address()));
        }
    }

    /** The lines of a file in {@code /proc/net}; none if the kernel lacks its protocol. */
    @SuppressWarnings("StreamResourceLeak") // The caller closes it.
    static Stream<String> lines(String name) throws IOException {
        Path file = Path.of("/proc/thread-self/net", name);
        return Files.exists(file) ? Files.lines(file, StandardCharsets.ISO_8859_1) : Stream.empty();
    }

    private static InetSocketAddress address(Matcher line, int group) {
        return new InetSocketAddress(ip(line.group(group)), HexFormat.fromHexDigits(line.group(group + 1)));
    }

    /** The kernel prints each 32-bit word in host byte order. */
    static InetAddress ip(String hex) {
        ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < hex.length(); at += 8) {
            bytes.putInt(HexFormat.fromHexDigits(hex, at, at + 8));
        }
        return IpLiteral.ofBytes(bytes.array());
    }
}
