package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Translates {@code proxy_set_header}. What Millrace does by itself, as for WebSockets, leaves nothing. */
@NullMarked
final class BackendHeaders {

    static final String NAME_FORM = "[!#$%&'+.^_`|~0-9A-Za-z-]{1,128}";

    /** Headers that Millrace writes itself. */
    static final String OWN =
            "(?i)connection|upgrade|keep-alive|te|trailer|transfer-encoding|content-length|expect|proxy-connection|http2-settings";

    static final String HOST_FORM =
            "(?:[\\w.-]|%\\{host(?:_lower)?}|\\$\\{\\w+})++(?::(?:[0-9]{1,5}|\\$\\{\\w+}))?|\\[[0-9A-Fa-f:.]+](?::[0-9]+)?";

    private BackendHeaders() {}

    static List<String> arguments(FlowEnding end) {
        return headers(end.flow().scope, end.directive()).stream()
                .map(header -> header.arg(1))
                .toList();
    }

    static List<Directive> headers(NginxScope scope, Directive pass) {
        return scope.all(ProxyTarget.module(pass) + "_set_header").stream()
                .filter(header -> !header.arg(0).matches(OWN))
                .toList();
    }

    static void write(RouteDraft draft, ProxyTarget target, Mapping rewrite) {
        Set<String> removed = new LinkedHashSet<>();
        Mapping set = new Mapping();
        Set<String> seen = new HashSet<>();
        String host = target.isFastCgi() ? "" : target.host();
        draft.scope().all(target.module() + "_set_header").stream()
                .filter(header -> header.arg(0).matches(OWN))
                .forEach(Directive::readAll);
        draft.scope().all(target.module() + "_set_header").stream()
                .filter(header -> header.arg(0).equalsIgnoreCase("Upgrade")
                        && header.arg(1).isEmpty())
                .forEach(header -> draft.refuse(
                        header, "Millrace forwards upgrades; add a route that denies requests with this header"));
        for (Directive header : headers(draft.scope(), target.directive())) {
            String name = header.arg(0);
            NginxText text = target.fillIn(draft.text(header.arg(1)));
            if (!name.matches(NAME_FORM) || name.matches("(?i)proxy-auth.*")) {
                draft.refuse(header, "Millrace cannot set this header; delete it");
            } else if (name.equalsIgnoreCase("Host")) {
                host = host(draft, header, text);
            } else if (!isDefault(draft, name.toLowerCase(Locale.ROOT), text)
                    && !RouteGuards.isCopied(draft.scope(), header)) {
                String value = value(draft, header, text);
                if (value.isEmpty()) {
                    removed.add(name);
                } else if (seen.add(name.toLowerCase(Locale.ROOT))) {
                    set.put(name, value);
                } else {
                    draft.differs(header, "only the first value for this header is sent");
                }
            }
        }
        for (String name : draft.context().variables().proxyReports()) {
            if (headers(draft.scope(), target.directive()).stream()
                    .noneMatch(header -> header.arg(0).equalsIgnoreCase(name))) {
                set.put(name, ProxyReports.asSent(name));
            }
        }
        if (host.matches(HOST_FORM) && !host.startsWith("%{")) {
            rewrite.put("host", host);
        } else if (!host.isEmpty()) {
            set = Mapping.of("Host", host).putAll(set);
        }
        Mapping headers = Mapping.of("remove", removed.isEmpty() ? null : List.copyOf(removed))
                .put("set", set.isEmpty() ? null : set);
        draft.route().put("request-headers", headers.isEmpty() ? null : headers);
    }

    /** "" for the client's own. */
    private static String host(RouteDraft draft, Directive header, NginxText text) {
        if (text.variable().equals("http_host")) {
            return "";
        }
        String host = NginxVariables.template(draft.flow(), text, false);
        if (host == null || host.isEmpty()) {
            draft.refuse(
                    header,
                    "Millrace lacks a variable of this value, so the client would choose the Host; set rewrite.host");
        }
        return Objects.requireNonNullElse(host, "");
    }

    private static boolean isDefault(RouteDraft draft, String name, NginxText text) {
        boolean trustsProxies = draft.scope().find("set_real_ip_from") != null;
        return switch (name) {
            case "x-forwarded-for" ->
                text.variable().equals("proxy_add_x_forwarded_for")
                        || (!trustsProxies && text.variable().equals("remote_addr"));
            case "x-forwarded-proto" ->
                !trustsProxies && draft.flow().server.scheme().equals(text.constant());
            case "x-forwarded-host" -> !trustsProxies && text.variable().equals("http_host");
            case "x-request-id" -> text.variable().equals("request_id");
            default -> !ProxyReports.includes(name) && text.variable().equals("http_" + name.replace('-', '_'));
        };
    }

    /** "" removes the header, so that a client cannot supply one that nginx would have replaced. */
    private static String value(RouteDraft draft, Directive header, NginxText text) {
        String answered = RouteGuards.answeredHeader(draft.scope(), header.arg(1));
        if (answered.matches("(?i)Remote-User|X-Auth-Request-User|X-Forwarded-User")) {
            return "%{user}";
        }
        String value = NginxVariables.template(draft.flow(), text, false);
        if (value == null && header.arg(1).contains("ssl_client_")) {
            draft.refuse(
                    header,
                    "the backend would not learn who the client is; have it read Millrace's X-SSL-Client-* headers");
            return "";
        }
        if (value == null || value.chars().anyMatch(character -> character < ' ')) {
            draft.differs(
                    header,
                    answered.isEmpty()
                            ? "Millrace lacks a variable of this value, so the header is removed"
                            : "the backend gets this value under the name that the authentication service uses");
            return "";
        }
        if (value.contains("%{path}")) {
            draft.differs(header, "has the path as the client sent it");
        }
        return value;
    }
}
