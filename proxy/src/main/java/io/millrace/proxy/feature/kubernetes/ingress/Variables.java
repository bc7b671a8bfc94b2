package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Turns text with nginx's variables into a template. A variable is a part of the request or of the Ingress itself.
 *
 * @param authHeaders the request headers that hold the values of further variables; empty for a variable without one
 */
@NullMarked
record Variables(HostShare.Entry entry, Map<String, String> authHeaders) {

    private static final Pattern VARIABLE =
            Pattern.compile("\\$(is_args\\$(?:args|query_string)\\b|[1-9]|\\{\\w+}|\\w*)");

    private static final Pattern USE = Pattern.compile("%\\{[\\w.-]+}");
    private static final int MAX_USES = 16;

    Variables(HostShare.Entry entry) {
        this(entry, Map.of());
    }

    /** Each use can copy a part of the request, whose length the client chooses. */
    static void requireFewUses(Map<String, Object> route) throws InvalidException {
        Map<String, Integer> uses = new HashMap<>();
        for (Matcher variable = USE.matcher(route.toString()); variable.find(); ) {
            if (uses.merge(variable.group(), 1, Integer::sum) > MAX_USES) {
                throw new InvalidException("it uses one variable more than " + MAX_USES + " times for a request");
            }
        }
    }

    static void requireOwnUser(Map<String, Object> route, ListenerConfig listener) throws InvalidException {
        if (listener.policies().all().stream().anyMatch(each -> each.protection() == Protection.AUTHENTICATION)
                && route.toString().contains("%{user}")) {
            throw new InvalidException("$remote_user would reveal the login of the listener " + listener.name());
        }
    }

    /** For a URL or a host, in which the client must not choose more than the host that it asked for. */
    String url(String text, boolean hasGroups) throws InvalidException {
        return template(
                text.replaceAll("\\$(?:best_)?http_host\\b", "\\$host")
                        .replaceFirst("(?i)^\\$\\{?http_x_forwarded_proto}?(?=:)", "\\$scheme"),
                hasGroups);
    }

    String template(String text, boolean hasGroups) throws InvalidException {
        StringBuilder template = new StringBuilder();
        Matcher variable = VARIABLE.matcher(Fragments.literal(text));
        while (variable.find()) {
            String name = variable.group(1).replaceAll("[{}]", "").toLowerCase(Locale.ROOT);
            variable.appendReplacement(
                    template, Matcher.quoteReplacement(hasGroups && name.matches("[1-9]") ? "$" + name : value(name)));
        }
        return variable.appendTail(template).toString();
    }

    private String value(String name) throws InvalidException {
        String copied = authHeaders.get(name);
        if (copied != null) {
            return copied.isEmpty() ? "" : "%{backend_header." + copied + "}";
        }
        return switch (name) {
            case "scheme", "pass_access_scheme" -> "%{scheme}";
            case "http_x_forwarded_proto" -> "%{header.x-forwarded-proto}";
            case "host", "server_name" -> "%{host}";
            case "http_host", "best_http_host" -> "%{header.host}";
            case "http_upgrade" -> "%{header.upgrade}";
            case "server_port", "pass_port", "pass_server_port" -> "%{listener_port}";
            case "request_uri" -> "%{target}";
            case "uri" -> "%{path}";
            case "args", "query_string" -> "%{query}";
            case "is_args$args", "is_args$query_string" -> "%{query_suffix}";
            case "request_method" -> "%{method}";
            case "remote_addr", "the_real_ip", "proxy_add_x_forwarded_for", "http_x_forwarded_for" -> "%{real_client}";
            case "server_protocol" -> "%{protocol}";
            case "remote_user" -> "%{user}";
            case "req_id", "request_id" -> "%{backend_header.x-request-id}";
            case "namespace" -> Fragments.literal(entry.ingress().namespace());
            case "ingress_name" -> Fragments.literal(entry.ingress().key().name());
            case "service_name" -> Fragments.literal(entry.path().service());
            case "service_port" -> Fragments.literal(entry.path().port().asString(""));
            case "upstream_cache_status",
                    "upstream_addr",
                    "upstream_status",
                    "upstream_response_time",
                    "request_time",
                    "msec" -> "";
            default -> {
                if (!name.matches("http_\\w{1,64}")) {
                    throw new InvalidException("there is no variable " + Refused.quoted("$" + name));
                }
                yield "%{backend_header." + name.substring("http_".length()).replace('_', '-') + "}";
            }
        };
    }
}
