package io.millrace.proxy.config.schema;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the variables of nginx, HAProxy and the shell, which are plain text to Millrace, and names what to write.
 *
 * <p>A header value may be a credential, so the advice quotes only names that these programs define.
 */
@NullMarked
public final class ForeignVariables {

    private static final int MAX_NAMED = 8;

    /** Each line has the names that mean the same, and what to write for them. */
    private static final Map<String, String> INSTEAD = parse("""
            $remote_addr $realip_remote_addr %[src] %ci : write %{client}
            $remote_port %[src_port] %cp : write %{client_port}
            $host %[req.hdr(host)] %[hdr(host)] : write %{host}
            $server_name : write %{host} or the name itself
            $request_uri %[url] %[pathq] %[capture.req.uri] %HU : write %{target}
            $uri $document_uri %[path] %HP : write %{path}
            $args $query_string %[query] : write %{query}
            $is_args %HQ : write %{query_suffix} for the query with its question mark
            $request_method %[method] %HM : write %{method}
            $request : write %{request}
            $server_protocol %HV : write %{protocol}
            $status %[status] %ST : write %{status}
            $remote_user %[http_auth_user] : write %{user}
            $request_id %[unique-id] %[uuid] %[uuid()] %ID : write %{request_id}
            $time_iso8601 $msec %[date] %[date()] %Ts : write %{time}
            $time_local : write %{time_common}
            $request_time %Ta %Tt : write %{total_ms}
            $upstream_response_time $upstream_header_time %Tr : write %{response_ms}
            $body_bytes_sent $bytes_sent : write %{bytes_out}
            $upstream_addr %[srv_name] %si : write %{endpoint}
            $proxy_host %[be_name] : write %{pool} or the host itself
            %[fe_name] : write %{listener}
            $ssl_protocol %[ssl_fc_protocol] %sslv : write %{tls_version}
            $ssl_cipher %[ssl_fc_cipher] %sslc : write %{tls_cipher}
            $ssl_server_name %[ssl_fc_sni] : write %{server_name}
            $ssl_client_s_dn %[ssl_c_s_dn] %[ssl_c_s_dn(cn)] : write %{client_name} for the common name
            $proxy_add_x_forwarded_for : leave the header out, since Millrace sends X-Forwarded-For itself
            $scheme $https %[ssl_fc] : write %{scheme}; backends get X-Forwarded-Proto without an edit
            $server_port %[dst_port] %fp : write %{listener_port}
            $hostname : write ${HOSTNAME} if the environment has it
            """);

    private static final Pattern VARIABLE =
            Pattern.compile("%%|\\$[a-z][a-z0-9_]{0,63}\\b|%\\[[a-z][^]\\s]{0,127}]|%[A-Za-z]{2,4}\\b");
    private static final Pattern HEADER =
            Pattern.compile("\\$http_(\\w+)|%\\[(?:req\\.)?f?hdr\\(([\\w-]+)\\)(?:,[^]]*)?]");
    private static final Pattern NGINX_FAMILY =
            Pattern.compile("\\$(?:arg|cookie|geoip2?|proxy|request|sent_http|server|ssl|upstream)_\\w+");
    private static final Pattern OWN_NGINX_VARIABLE = Pattern.compile("\\$[a-z]+(?:_[a-z0-9]+){1,8}");
    private static final Pattern SHELL_VARIABLE = Pattern.compile("(?:\\w+ )?\\$[A-Z][A-Z0-9_]{2,}");

    private ForeignVariables() {}

    private static Map<String, String> parse(String table) {
        Map<String, String> instead = new HashMap<>();
        for (String line : table.lines().toList()) {
            String[] columns = line.split(" : ", 2);
            for (String name : columns[0].split(" ", -1)) {
                instead.put(name, columns[1]);
            }
        }
        return Map.copyOf(instead);
    }

    /** Warns of a header value, URL or log format, as it is written in the file. */
    public static void warn(String text, Spot spot, Reading reading) {
        String advice = advice(text);
        if (advice == null && OWN_NGINX_VARIABLE.matcher(text).matches()) {
            advice = "the value looks like an nginx variable; Millrace has only the access log's, such as %{client}";
        } else if (advice == null && SHELL_VARIABLE.matcher(text).matches()) {
            advice = "$NAME is not expanded: write ${NAME} for an environment variable";
        }
        if (advice != null) {
            reading.warn(spot, "used as plain text; " + advice);
        }
    }

    /** A body may hold a script, whose own variables can be called {@code $host} or {@code $status}. */
    public static void warnInBody(String body, Spot spot, Reading reading) {
        warn(body.length() < 80 ? body : body.replaceAll("\\$[a-z]+\\b", ""), spot, reading);
    }

    /** Warns of a value that takes no variables at all. */
    public static void warnInConstant(String text, Spot spot, Reading reading) {
        if (advice(text) != null) {
            reading.warn(spot, "used as plain text; this value takes no variables");
        }
    }

    /** What to write for each foreign variable in the text; null if it has none. */
    static @Nullable String advice(String text) {
        Set<String> advice = new LinkedHashSet<>();
        for (Matcher found = VARIABLE.matcher(text); advice.size() < MAX_NAMED && found.find(); ) {
            String instead = instead(found.group());
            if (instead != null) {
                advice.add(instead);
            }
        }
        return advice.isEmpty() ? null : Refused.printable(String.join("; ", advice));
    }

    private static @Nullable String instead(String variable) {
        boolean nginx = variable.startsWith("$");
        String name = variable.startsWith("%[") ? variable.toLowerCase(Locale.ROOT) : variable;
        String instead = INSTEAD.get(name);
        Matcher header = HEADER.matcher(name);
        if (instead == null && header.matches()) {
            instead = "write %{header." + (nginx ? header.group(1).replace('_', '-') : header.group(2)) + "}";
        }
        if (instead != null) {
            return "for " + (nginx ? "nginx's " : "HAProxy's ") + variable.replaceFirst(",.*]", "]") + ", " + instead;
        }
        if (name.startsWith("%[")) {
            return "HAProxy's %[...] is not evaluated: write a variable of the access log, such as %{client}";
        }
        return NGINX_FAMILY.matcher(name).matches() ? "Millrace has no variable for nginx's " + variable : null;
    }
}
