package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code option forwardfor} of a frontend and its backends. The {@code except} of either section counts,
 * {@code if-none} needs both, and the backend names the header.
 */
@NullMarked
final class ForwardFor {

    private static final String OPTION = "option forwardfor";
    private static final String HEADER = "X-Forwarded-For";

    /** Words of a line whose meaning would change with {@code trusted-proxies}. */
    private static final Pattern SEES_PROXIES = Pattern.compile(
            "(?i)\\b(src|balance source|x-forwarded-for|hdr\\w*\\(x-(forwarded|request-id))|%ci|(?-i:LOCALHOST)");

    private final ProxySection frontend;
    private final Translation out;
    private final List<String> proxies;

    ForwardFor(ProxySection frontend, List<ProxySection> backends, Translation out) {
        this.frontend = frontend;
        this.out = out;
        List<List<String>> exceptions = backends.stream()
                .filter(ProxySection::hasServers)
                .map(backend -> header(lines(backend)).equalsIgnoreCase(HEADER)
                        ? exceptions(lines(backend))
                        : List.<String>of())
                .distinct()
                .toList();
        boolean fits = exceptions.size() == 1
                && Stream.concat(Stream.of(frontend), backends.stream()).noneMatch(ForwardFor::seesProxies);
        this.proxies = fits ? exceptions.get(0) : List.of();
    }

    /** The networks of {@code except}, if the listener can trust them without changing what any rule sees. */
    List<String> proxies() {
        return proxies;
    }

    /** Adds the header for a request that goes to this backend. {@code client} is the variable with its address. */
    HeaderChanges addTo(HeaderChanges headers, ProxySection backend, String client) {
        List<Directive> lines = lines(backend);
        if (lines.isEmpty()) {
            return headers;
        }
        String name = header(lines);
        for (Directive line : lines) {
            if (line.readAfter("except") != null && proxies.isEmpty()) {
                out.needsAction(
                        line,
                        "except is left out, so backends get a proxy's own address; list the proxy in"
                                + " forwarded.trusted-proxies, and check the rules that then see its clients");
            } else if (line.args().contains("except")) {
                out.differs(
                        line,
                        "except became forwarded.trusted-proxies; backends get one address, the last in"
                                + " X-Forwarded-For that is not a proxy's");
            }
        }
        List<String> values = headers.pending(name).values();
        if (lines.stream().filter(line -> line.readFlag("if-none")).count() == lines.size()) {
            if (!values.isEmpty()) {
                return headers;
            }
            out.differs(
                    lines.getLast(), "the address is always sent; to keep a proxy's, see forwarded.trusted-proxies");
        }
        if (!values.isEmpty()) {
            return values.getLast().equals(client) ? headers : headers.add(name, client);
        }
        // Behind a trusted proxy, Millrace's own header would end with the proxy's address.
        boolean replaces = client.equals("%{real_client}") && name.equalsIgnoreCase(HEADER);
        return (replaces ? headers.remove(name) : headers).add(name, client);
    }

    private List<Directive> lines(ProxySection backend) {
        return Stream.of(frontend, backend)
                .distinct()
                .flatMap(section -> Stream.ofNullable(section.last(OPTION)))
                .toList();
    }

    private static String header(List<Directive> lines) {
        String name = HEADER;
        for (Directive line : lines) {
            name = Objects.requireNonNullElse(line.readAfter("header"), HEADER);
        }
        return name;
    }

    private static List<String> exceptions(List<Directive> lines) {
        try {
            return lines.stream()
                    .flatMap(line -> Stream.ofNullable(Words.after(line.args(), "except")))
                    .map(SourceBlocks::normalized)
                    .distinct()
                    .toList();
        } catch (Untranslatable hostName) {
            return List.of();
        }
    }

    private static boolean seesProxies(ProxySection section) {
        return !section.proxyReports().isEmpty()
                || section.matching("(?!option forwardfor|.*-format).*").stream()
                        .anyMatch(line -> SEES_PROXIES.matcher(line.text()).find());
    }
}
