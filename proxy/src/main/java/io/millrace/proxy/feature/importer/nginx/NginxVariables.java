package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.nginx.NginxText.Literal;
import io.millrace.proxy.feature.importer.nginx.NginxText.Rest;
import io.millrace.proxy.feature.importer.nginx.NginxText.Variable;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Bindings;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Deferred;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Works out the variables in nginx's values, and writes those that remain as Millrace's. */
@NullMarked
final class NginxVariables {

    private static final int MAX_NESTING = 100;
    private static final int STEPS_FOR_LOOKUP = 200;
    private static final Pattern REFERENCE = Pattern.compile("\\$([1-9])|\\$(\\w+)|\\$\\{(\\w+)}");

    private static final Map<String, String> IN_MILLRACE = Map.ofEntries(
            Map.entry("host", "host_lower"),
            Map.entry("request_uri", "target"),
            Map.entry("args", "query"),
            Map.entry("request_method", "method"),
            Map.entry("request", "request"),
            Map.entry("server_protocol", "protocol"),
            Map.entry("realip_remote_addr", "client"),
            Map.entry("proxy_protocol_addr", "client"),
            Map.entry("remote_port", "client_port"),
            Map.entry("remote_user", "user"),
            Map.entry("request_id", "request_id"),
            Map.entry("time_iso8601", "time"),
            Map.entry("time_local", "time_common"),
            Map.entry("ssl_protocol", "tls_version"),
            Map.entry("ssl_cipher", "tls_cipher"),
            Map.entry("ssl_server_name", "server_name"));
    private static final Map<String, String> IN_RESPONSES = Map.of("status", "status", "upstream_addr", "endpoint");

    private final Map<String, Directive> tables = new HashMap<>();

    /** The variables that some {@code set} defines. They are empty until then. */
    private final Set<String> assigned = new HashSet<>();

    private final Set<String> proxyReports = new TreeSet<>();

    private final WorkLimit limit;
    private int nesting;

    NginxVariables(NginxScope http, WorkLimit limit) {
        this.limit = limit;
        collect(http.block());
        for (Directive table : http.all("map", "geo")) {
            tables.put(
                    table.arg(Math.max(0, table.args().size() - 1))
                            .replaceAll("\\W", "")
                            .toLowerCase(Locale.ROOT),
                    table);
        }
    }

    private void collect(Directive directive) {
        if (directive.name().equals("set") && !directive.arg(0).matches("\\$(?:limit_rate|args|http_.*)")) {
            assigned.add(directive.arg(0).replaceAll("\\W", "").toLowerCase(Locale.ROOT));
        }
        directive.args().stream()
                .flatMap(argument -> references(argument).stream())
                .map(reference -> reference.replaceAll("\\W", "").toLowerCase(Locale.ROOT))
                .filter(name -> name.startsWith("http_"))
                .map(name -> headerName(name.substring("http_".length())))
                .filter(ProxyReports::includes)
                .forEach(proxyReports::add);
        directive.children().forEach(this::collect);
    }

    /** The {@link ProxyReports} that any directive reads. */
    Set<String> proxyReports() {
        return proxyReports;
    }

    /** The variables in an argument, as they are written. */
    static List<String> references(String argument) {
        return REFERENCE.matcher(argument).results().map(MatchResult::group).toList();
    }

    /** The value of an argument. A variable that differs between requests, such as a map's, splits the flow. */
    List<Valued> resolve(RequestFlow flow, String argument) {
        List<Valued> values = List.of(new Valued(flow, NginxText.EMPTY));
        Matcher reference = REFERENCE.matcher(argument);
        int end = 0;
        for (; reference.find(); end = reference.end()) {
            NginxText before = NginxText.of(argument.substring(end, reference.start()));
            List<Valued> longer = new ArrayList<>();
            for (Valued start : values) {
                for (Valued next : lookUp(start.flow(), reference.group().replaceAll("\\W", ""))) {
                    longer.add(new Valued(next.flow(), start.text().plus(before).plus(next.text())));
                }
            }
            values = longer;
        }
        NginxText rest = NginxText.of(argument.substring(end));
        return values.stream()
                .map(value -> new Valued(value.flow(), value.text().plus(rest)))
                .toList();
    }

    /** The values of several arguments, by argument, for each of the flows that they split this one into. */
    Map<RequestFlow, Map<String, NginxText>> resolveEach(RequestFlow flow, List<String> arguments) {
        Map<RequestFlow, Map<String, NginxText>> all = Map.of(flow, new HashMap<>());
        for (String argument : arguments) {
            Map<RequestFlow, Map<String, NginxText>> next = new LinkedHashMap<>();
            all.forEach((each, texts) -> resolve(each, argument).forEach(value -> {
                limit.spend(texts.size());
                next.computeIfAbsent(value.flow(), split -> new HashMap<>(texts))
                        .put(argument, value.text());
            }));
            all = next;
        }
        return all;
    }

    /** The value of an argument, if it is one text for all requests of the flow. It does not split the flow. */
    @Nullable
    String constant(RequestFlow flow, String argument) {
        List<Valued> values = resolve(flow.detached(), argument);
        return values.size() == 1 ? values.get(0).text().constant() : null;
    }

    /** Makes a value see the variables, the target and the root as they are now, whenever it is used. */
    static Deferred asOfNow(RequestFlow flow, Deferred value) {
        Bindings then = flow.bindings;
        NginxScope scopeThen = flow.scope;
        Directive droppedThen = flow.dropsQuery;
        return user -> {
            Bindings own = user.bindings;
            NginxScope ownScope = user.scope;
            Directive ownDrop = user.dropsQuery;
            user.bindings = then;
            user.scope = scopeThen;
            user.dropsQuery = droppedThen;
            List<Valued> values = value.apply(user);
            for (Valued each : values) {
                each.flow().bindings = own;
                each.flow().scope = ownScope;
                each.flow().dropsQuery = ownDrop;
            }
            return values;
        };
    }

    private List<Valued> lookUp(RequestFlow flow, String written) {
        limit.spend(STEPS_FOR_LOOKUP);
        String name = written.toLowerCase(Locale.ROOT);
        Deferred value = flow.bindings.variables().get(name);
        Directive table = tables.get(name);
        if (value == null && table != null) {
            value = asOfNow(flow, user -> VariableTables.lookUp(table, user, this));
        }
        if (value == null && name.equals("invalid_referer")) {
            value = Referers::lookUp;
        }
        if (value == null && name.equals("document_root")) {
            Directive root = flow.scope.owner("root", "alias").find("root", "alias");
            value = root == null
                    ? null
                    : user -> resolve(
                            user, root.name().equals("root") ? root.arg(0).replaceFirst("/$", "") : root.arg(0));
        }
        if (nesting == MAX_NESTING || (value == null && assigned.contains(name))) {
            return List.of(new Valued(flow, nesting == MAX_NESTING ? NginxText.UNKNOWN : NginxText.EMPTY));
        }
        if (value == null) {
            boolean isEnvironment = written.matches("[A-Z_][A-Z0-9_]*");
            return List.of(new Valued(flow, isEnvironment ? NginxText.of("${" + written + "}") : builtIn(flow, name)));
        }
        nesting++;
        List<Valued> values = value.apply(flow);
        nesting--;
        return values;
    }

    private static NginxText builtIn(RequestFlow flow, String name) {
        NginxServer server = flow.server;
        return switch (name) {
            case "uri", "document_uri" -> flow.path();
            case "scheme" -> NginxText.of(server.scheme());
            case "https" -> NginxText.of(server.secure() ? "on" : "");
            case "server_port" -> NginxText.of(server.port());
            case "server_name" -> NginxText.of(server.name());
            case "query_string" -> NginxText.of(new Variable("args"));
            case "content_type" -> NginxText.of(new Variable("http_content_type"));
            case "1", "2", "3", "4", "5", "6", "7", "8", "9" ->
                ServerNameOrder.names(server.scope()).stream().anyMatch(each -> each.startsWith("~"))
                        ? NginxText.UNKNOWN
                        : NginxText.EMPTY;
            case "ssl_early_data" -> NginxText.EMPTY;
            case "ssl_client_verify" ->
                server.secure() && server.scope().value("ssl_verify_client", "").equals("on")
                        ? NginxText.of("SUCCESS")
                        : NginxText.UNKNOWN;
            default -> name.startsWith("ssl_") && !server.secure() ? NginxText.EMPTY : NginxText.of(new Variable(name));
        };
    }

    /** The text for a header, body or URL of Millrace; null if it has a variable that Millrace lacks. */
    static @Nullable String template(RequestFlow flow, NginxText text, boolean inResponse) {
        return text.render(part -> {
            if (part instanceof Literal literal) {
                return literal.text().replaceAll("%(?=[%{]|$)", "%%");
            }
            String name = part instanceof Variable variable ? variable.name() : "";
            String own = IN_MILLRACE.getOrDefault(name, inResponse ? IN_RESPONSES.getOrDefault(name, "") : "");
            if (part instanceof Rest rest && rest.prefix().isEmpty()) {
                own = "path";
            } else if (name.equals("remote_addr")) {
                own = flow.scope.find("set_real_ip_from") == null ? "client" : "real_client";
            } else if (name.startsWith("http_")) {
                own = "header." + headerName(name.substring("http_".length()));
            }
            return own.isEmpty() ? null : "%{" + own + "}";
        });
    }

    /** User-Agent for user_agent. */
    static String headerName(String variable) {
        return Pattern.compile("(?:^|-).")
                .matcher(variable.replace('_', '-'))
                .replaceAll(start -> start.group().toUpperCase(Locale.ROOT));
    }
}
