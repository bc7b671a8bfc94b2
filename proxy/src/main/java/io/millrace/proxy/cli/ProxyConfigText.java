package io.millrace.proxy.cli;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.LogConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.client.CommandFailure;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The configuration file that the flags of {@code millrace proxy} stand for. The command runs this very text, so {@code --print} cannot
 * differ from it, and the file's rules validate the addresses.
 */
@NullMarked
final class ProxyConfigText {
    private static final String FROM = "--from";
    private static final String TO = "--to";

    /** Printable ASCII without what could end a quoted YAML scalar or begin a variable. No address needs more. */
    private static final Pattern LITERAL = Pattern.compile("[\\x21-\\x7e&&[^\"\\\\$,]]+");

    private static final Pattern PORT_ONLY = Pattern.compile(":?[0-9]+");

    private static final Pattern SITE = Pattern.compile("(?i)https://([^:/]+)(?::([0-9]+))?/?");

    private final String text;

    /** Errors: for an address that contradicts the protocol or cannot be written as plain text. */
    ProxyConfigText(
            Protocol protocol,
            List<String> from,
            List<String> to,
            AcmeOptions acme,
            LogConfig.@Nullable Level level,
            LogConfig.@Nullable Format format)
            throws CommandFailure {
        StringBuilder yaml = new StringBuilder();
        if (level != null || format != null) {
            yaml.append("log:\n");
            yaml.append(level == null ? "" : "  level: " + word(level) + "\n");
            yaml.append(format == null ? "" : "  format: " + word(format) + "\n");
        }
        Set<String> names = new LinkedHashSet<>();
        Set<String> secure = new LinkedHashSet<>();
        List<String> plain = new ArrayList<>();
        for (String address : from) {
            if (scheme(literal(FROM, address)).equals("https") && protocol == Protocol.HTTP) {
                Matcher site = SITE.matcher(address);
                if (!site.matches()) {
                    throw CommandFailure.misused(FROM + ": not a site (expected: https://NAME or https://NAME:PORT)");
                }
                names.add(site.group(1).toLowerCase(Locale.ROOT));
                secure.add(":" + Objects.requireNonNullElse(site.group(2), "443"));
            } else {
                plain.add(bind(address, protocol));
            }
        }
        yaml.append(acme.yaml(!names.isEmpty())).append("listeners:\n");
        if (!plain.isEmpty()) {
            yaml.append(listener("proxy", plain, word(protocol)));
        }
        if (!names.isEmpty()) {
            yaml.append(listener("https", secure, "https")).append("    tls:\n      acme:\n");
            names.forEach(name -> yaml.append("  ").append(item(name)));
            yaml.append(
                    plain.stream().anyMatch(bind -> bind.matches("(.*:)?80"))
                            ? ""
                            : redirect(secure.iterator().next().substring(1)));
        }
        yaml.append("pools:\n  - name: backends\n");
        // A UDP backend need not listen on TCP, and a UDP check needs a payload.
        yaml.append(protocol == Protocol.UDP ? "" : "    health-check: { type: tcp }\n");
        yaml.append(usesTls(to) ? "    tls: {}\n" : "");
        yaml.append("    endpoints:\n");
        for (String address : to) {
            yaml.append(item(endpoint(literal(TO, address), protocol)));
        }
        text = yaml.toString();
    }

    private static String listener(String name, Collection<String> binds, String protocol) {
        return "  - name: " + name + "\n    bind:\n"
                + binds.stream().map(ProxyConfigText::item).collect(Collectors.joining()) + "    protocol: " + protocol
                + "\n    pool: backends\n";
    }

    private static String redirect(String port) {
        return "  - { name: redirect, bind: \":80\", protocol: http, redirect: { scheme: https"
                + (port.equals("443") ? "" : ", port: " + port) + " } }\n";
    }

    String text() {
        return text;
    }

    /** Validates the text. Problems and warnings name the flag instead of a line. */
    ConfigReader.Valid read() throws CommandFailure {
        ConfigReader.Result result = ConfigReader.read("command line", text);
        if (result instanceof ConfigReader.Valid valid) {
            rejectLoop(valid.config());
            return new ConfigReader.Valid(
                    valid.config(),
                    valid.text(),
                    valid.warnings().stream().map(ProxyConfigText::ofFlag).toList());
        }
        throw CommandFailure.misused(((ConfigReader.Invalid) result)
                .problems().stream().map(problem -> ofFlag(problem).toString()).collect(Collectors.joining("; ")));
    }

    private static void rejectLoop(Config config) throws CommandFailure {
        for (EndpointConfig endpoint : config.pools().get(0).zones().get(0).endpoints()) {
            InetSocketAddress to = endpoint.address();
            if (config.listeners().stream()
                    .flatMap(listener -> listener.binds().stream())
                    .anyMatch(from -> accepts(from, to))) {
                throw CommandFailure.misused(TO + ": " + IpLiteral.textWithPort(to) + " is this proxy's own " + FROM
                        + " address (expected: the address of a backend)");
            }
        }
    }

    private static boolean accepts(InetSocketAddress from, InetSocketAddress to) {
        if (to.isUnresolved() || from.getPort() != to.getPort()) {
            return false;
        }
        boolean sameFamily =
                from.getAddress().getAddress().length == to.getAddress().getAddress().length;
        return from.equals(to)
                || (sameFamily
                        && from.getAddress().isAnyLocalAddress()
                        && to.getAddress().isLoopbackAddress());
    }

    private static ConfigProblem ofFlag(ConfigProblem problem) {
        String flag = Objects.requireNonNullElse(
                AcmeOptions.flagOf(problem.path()), problem.path().startsWith("listeners") ? FROM : TO);
        return new ConfigProblem(flag, 0, 0, "", problem.message().replaceAll("; first on line [0-9]+", ""));
    }

    /** The error does not repeat the address, which may contain a password. */
    private static String literal(String flag, String address) throws CommandFailure {
        if (!LITERAL.matcher(address).matches() || address.contains("@")) {
            throw CommandFailure.misused(flag + ": not an address (expected: HOST:PORT without spaces, quotes, commas,"
                    + " variables or a user name; repeat " + flag + " for each address)");
        }
        return address;
    }

    private static String bind(String address, Protocol protocol) throws CommandFailure {
        String scheme = scheme(address);
        if (scheme.isEmpty()) {
            return address;
        }
        if (!scheme.equals(word(protocol))) {
            throw mismatch(FROM, scheme, protocol);
        }
        String authority = address.substring(address.indexOf("://") + 3).replaceFirst("/$", "");
        boolean hasPort = authority.lastIndexOf(':') > authority.lastIndexOf(']');
        return hasPort || protocol != Protocol.HTTP ? authority : authority + ":80";
    }

    private static String endpoint(String address, Protocol protocol) throws CommandFailure {
        String scheme = scheme(address);
        boolean fits = switch (scheme) {
            case "https" -> protocol == Protocol.HTTP;
            case "http", "tcp" -> protocol != Protocol.UDP;
            case "udp" -> protocol == Protocol.UDP;
            default -> true;
        };
        if (!fits) {
            throw mismatch(TO, scheme, protocol);
        }
        return PORT_ONLY.matcher(address).matches() ? "localhost:" + address.replace(":", "") : address;
    }

    /** TLS is a setting of the whole pool. */
    private static boolean usesTls(List<String> to) throws CommandFailure {
        long secure =
                to.stream().filter(address -> scheme(address).equals("https")).count();
        if (secure > 0 && secure < to.size()) {
            throw CommandFailure.misused(TO + ": only some backends use https:// (expected: all or none)");
        }
        return secure > 0;
    }

    private static CommandFailure mismatch(String flag, String scheme, Protocol protocol) {
        return CommandFailure.misused(flag + ": " + scheme + ":// with --protocol " + word(protocol)
                + " (expected: HOST:PORT, or a scheme that matches --protocol)");
    }

    private static String scheme(String address) {
        return address.substring(0, Math.max(0, address.indexOf("://"))).toLowerCase(Locale.ROOT);
    }

    private static String item(String address) {
        return "      - \"" + address + "\"\n";
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
