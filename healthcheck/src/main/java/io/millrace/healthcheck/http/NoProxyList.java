package io.millrace.healthcheck.http;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The hosts that are called directly: this machine and those in {@code no_proxy}. An entry is {@code *}, a domain with
 * its subdomains, an address or a CIDR block, and may have a port. Names are not resolved.
 */
@NullMarked
final class NoProxyList {

    private static final String LOCAL = "localhost,127.0.0.0/8,::1,0.0.0.0,::,";
    private static final Pattern SEPARATOR = Pattern.compile("[,\\s]+");
    private static final Pattern WITH_PORT = Pattern.compile("([^:]+|\\[.+]):([0-9]{1,5})");
    private static final Pattern BLOCK = Pattern.compile("(.+)/([0-9]{1,3})");

    private final List<String> entries;

    NoProxyList(String text) {
        entries = SEPARATOR.splitAsStream(LOCAL + text.toLowerCase(Locale.ROOT)).toList();
    }

    boolean contains(URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT);
        int port = url.getPort() >= 0 ? url.getPort() : "https".equalsIgnoreCase(url.getScheme()) ? 443 : 80;
        return entries.stream().anyMatch(entry -> {
            Matcher parts = WITH_PORT.matcher(entry);
            return parts.matches()
                    ? Integer.parseInt(parts.group(2)) == port && matches(parts.group(1), host)
                    : matches(entry, host);
        });
    }

    private static boolean matches(String entry, String host) {
        if (entry.equals("*")) {
            return true;
        }
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null ? labels(host).endsWith(labels(entry)) : inBlock(address, entry);
    }

    /** The name with one dot before it and none after it. */
    private static String labels(String name) {
        return "." + name.replaceAll("^\\*?\\.|\\.$", "");
    }

    private static boolean inBlock(byte[] address, String entry) {
        Matcher block = BLOCK.matcher(entry);
        boolean hasPrefix = block.matches();
        byte[] network = NetUtil.createByteArrayFromIpAddressString(hasPrefix ? block.group(1) : entry);
        int hostBits = hasPrefix ? Byte.SIZE * address.length - Integer.parseInt(block.group(2)) : 0;
        return network != null
                && network.length == address.length
                && new BigInteger(1, address).xor(new BigInteger(1, network)).bitLength() <= hostBits;
    }
}
