package io.millrace.proxy.config.value;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The ports of a bind such as {@code :10000-10100}, both ends included. */
@NullMarked
public record PortRange(int first, int last) {

    public int size() {
        return last - first + 1;
    }

    public boolean contains(int port) {
        return first <= port && port <= last;
    }

    public static boolean anyContains(List<PortRange> ranges, int port) {
        return ranges.stream().anyMatch(range -> range.contains(port));
    }

    /** One text for each address, except that consecutive ports of the {@code ranges} share one. */
    public static List<String> texts(
            List<InetSocketAddress> addresses, List<PortRange> ranges, Function<InetSocketAddress, String> format) {
        List<String> texts = new ArrayList<>();
        for (int start = 0, end; start < addresses.size(); start = end) {
            end = start + 1;
            while (end < addresses.size() && follows(addresses.get(end - 1), addresses.get(end), ranges)) {
                end++;
            }
            String rest = end == start + 1 ? "" : "-" + addresses.get(end - 1).getPort();
            texts.add(format.apply(addresses.get(start)) + rest);
        }
        return texts;
    }

    private static boolean follows(InetSocketAddress before, InetSocketAddress next, List<PortRange> ranges) {
        return next.getPort() == before.getPort() + 1
                && next.getAddress().equals(before.getAddress())
                && ranges.stream()
                        .anyMatch(range -> range.contains(before.getPort()) && range.contains(next.getPort()));
    }
}
