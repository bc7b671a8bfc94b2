package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The URL of a {@code proxy_pass}, {@code grpc_pass} or {@code fastcgi_pass}.
 *
 * @param module "proxy", "grpc" or "fastcgi", which the names of its settings start with
 * @param authority an upstream's name, a host with or without port, or unix:/path
 * @param uri what follows the authority; may be empty
 */
@NullMarked
record ProxyTarget(Directive directive, String module, boolean secure, String authority, NginxText uri) {

    private static final Pattern URL =
            Pattern.compile("(?i)(?:(?:http|grpc)(s?)://)?(?:(unix:[^:]+):?|([^/?]+))(.*)", Pattern.DOTALL);

    /** The directive that forwards a block's requests. Only {@code if} and {@code limit_except} inherit it. */
    static @Nullable Directive directive(NginxScope scope) {
        return Stream.of(scope, ServerLocations.location(scope))
                .flatMap(block ->
                        Stream.of("proxy_pass", "grpc_pass", "fastcgi_pass").flatMap(name -> block.own(name).stream()))
                .findFirst()
                .orElse(null);
    }

    static String module(Directive pass) {
        return pass.name().substring(0, pass.name().indexOf('_'));
    }

    /** Null if the request chooses the backend. */
    static @Nullable ProxyTarget of(Directive pass, NginxText url) {
        Matcher form = URL.matcher(url.start());
        if (!form.matches() || url.start().endsWith("://")) {
            return null;
        }
        NginxText uri = NginxText.of(form.group(4)).plus(new NginxText(url.afterStart()));
        NginxText first = uri.parts().isEmpty()
                ? NginxText.PATH
                : NginxText.of(uri.parts().get(0));
        if (form.group(4).isEmpty() && !first.variable().matches("|request_uri|is_args")) {
            return null;
        }
        String authority = Objects.requireNonNullElse(form.group(2), form.group(3));
        return new ProxyTarget(pass, module(pass), "s".equalsIgnoreCase(form.group(1)), authority, uri);
    }

    boolean isFastCgi() {
        return module.equals("fastcgi");
    }

    /** The value of {@code $proxy_host}. */
    String host() {
        return authority.startsWith("unix:") ? "localhost" : authority.replaceFirst(secure ? ":443$" : ":80$", "");
    }

    /** Replaces {@code $proxy_host} and {@code $proxy_port}. */
    NginxText fillIn(NginxText text) {
        String port = authority.matches(".*:[^]]+") ? authority.replaceFirst(".*:", "") : secure ? "443" : "80";
        return text.parts().stream()
                .map(NginxText::of)
                .map(part -> switch (part.variable()) {
                    case "proxy_host" -> NginxText.of(host());
                    case "proxy_port" -> NginxText.of(authority.startsWith("unix:") ? "" : port);
                    default -> part;
                })
                .reduce(NginxText.EMPTY, NginxText::plus);
    }

    /** What the backend gets; null if that is the client's target, byte for byte. */
    @Nullable
    NginxUri sent(RequestFlow flow) {
        NginxUri current = new NginxUri(flow.path(), flow.bindings.query(), true);
        boolean hasVariables = directive.arg(0).matches("(?s).*\\$\\{?[a-z0-9].*");
        if (uri.equals(NginxUri.REQUEST_URI)) {
            return null;
        }
        if (uri.parts().isEmpty() || (flow.keepsPath && !hasVariables)) {
            return flow.isInternal ? current : null;
        }
        if (hasVariables) {
            return NginxUri.of(uri);
        }
        NginxUri replacement = NginxUri.of(NginxText.of(decode(uri.start())));
        NginxText rest = flow.path().after(ServerLocations.name(flow.scope));
        return new NginxUri(replacement.path().plus(rest), replacement.query().plus(current.query()), true);
    }

    /** nginx sends this URI as written, while paths are encoded later. */
    private static String decode(String uri) {
        return uri.matches("(?:[^%]++|%[0-9A-Fa-f]{2})*+")
                ? URLDecoder.decode(uri.replace("+", "%2B"), StandardCharsets.UTF_8)
                : uri;
    }
}
