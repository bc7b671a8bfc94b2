package io.millrace.proxy.feature.importer.haproxy;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The address of a bind or server line.
 *
 * @param host as Millrace writes it: empty for all IPv4 addresses, IPv6 in brackets, or "unix:PATH"
 * @param port as written: empty, a number, a range, an offset or a variable
 */
@NullMarked
record HaproxyAddress(String host, String port) {

    static HaproxyAddress parse(String word) {
        String text = Words.expandable(word);
        if (text.matches("(unix@|uxst@|/).*")) {
            return new HaproxyAddress("unix:" + text.replaceFirst("^\\w+@", ""), "");
        }
        boolean ipv6 = text.matches("(ipv6|tcp6)@.*");
        text = text.replaceFirst("^(ipv[46]|(mp)?tcp[46]?)@", "");
        if (text.contains("@")) {
            throw Untranslatable.keyword("address family", text.substring(0, text.indexOf('@')));
        }
        int colon = text.endsWith("]") ? -1 : text.lastIndexOf(':');
        String host = colon < 0 ? text : text.substring(0, colon);
        String port = colon < 0 ? "" : text.substring(colon + 1);
        if (host.isEmpty() || host.equals("*") || host.equals("0.0.0.0")) {
            host = ipv6 ? "[::]" : "";
        } else if (host.contains(":") && !host.startsWith("[")) {
            host = "[" + host + "]";
        }
        if (word.isEmpty()
                || !host.replaceAll("\\$\\{\\w+}", "x").matches("[\\w.-]*|\\[[\\p{XDigit}:.]+]")
                || !port.matches("([+-]?[0-9]{1,5}|[0-9]{1,5}-[0-9]{1,5}|\\$\\{\\w+})?")) {
            throw new Untranslatable("the address is not valid; if the file is a template, import its result");
        }
        return new HaproxyAddress(host, port);
    }

    boolean isUnix() {
        return host.startsWith("unix:");
    }

    boolean isHostName() {
        return !isUnix() && !host.matches("[0-9.]*|\\[.*|localhost|.*\\$.*");
    }

    /** With the address that these lines of a hosts file give to its host name; unchanged if they give none. */
    HaproxyAddress resolvedIn(Stream<String> hosts) {
        return hosts.map(line -> List.of(
                        Words.lower(line).replaceFirst("#.*", "").strip().split("\\s+", -1)))
                .filter(words -> words.indexOf(Words.lower(host)) > 0)
                .findFirst()
                .map(words -> parse(words.get(0) + ":" + port))
                .orElse(this);
    }

    /** The port as a number; 0 if it is none. */
    int portNumber() {
        return port.matches("[0-9]+") ? Integer.parseInt(port) : 0;
    }

    boolean isRange() {
        return port.matches("[0-9]+-[0-9]+");
    }

    /** Whether the address is whole without a port. */
    boolean needsNoPort() {
        return isUnix() || (port.isEmpty() && host.endsWith("}"));
    }

    HaproxyAddress withPort(int number) {
        if (number < 1 || number > 65_535) {
            throw new Untranslatable("the port is missing or not in 1..65535; write it into the address");
        }
        return new HaproxyAddress(host, String.valueOf(number));
    }

    String text() {
        return port.isEmpty() ? host : host + ":" + port;
    }
}
