package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns a log-format string, as in a header value, into a template with Millrace's variables. */
@NullMarked
final class FormatText {

    static final String HOST_HEADER = "%{header.host}";

    private static final Pattern REFERENCE = Pattern.compile("%%|%(\\{[^}]*})?(?:\\[([^]]*)]|([A-Za-z]+))");

    private static final Map<String, String> ALIASES = Stream.of(
                    "ci=src cp=src_port fp=dst_port HM=method HU=url HP=path HPO=path ID=uuid",
                    "sslv=ssl_fc_protocol sslc=ssl_fc_cipher s=srv_name b=be_name f=fe_name Tr=res.timer.hdr")
            .flatMap(line -> Words.setOf(line).stream())
            .map(pair -> pair.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));

    private final HaproxyModel model;
    private final BindContext bind;
    private final ProxyRule rule;

    FormatText(HaproxyModel model, BindContext bind, ProxyRule rule) {
        this.model = model;
        this.bind = bind;
        this.rule = rule;
    }

    /** The header that a frontend captures at this index: "" for another sample, and null if there is none. */
    static @Nullable String captured(ProxySection frontend, String index) {
        List<String> names = new ArrayList<>();
        for (Directive line : frontend.matching("capture|http-request capture|declare")) {
            if (line.name().equals("capture") && line.arg(0).equals("request")) {
                names.add(line.arg(2));
            } else if (line.name().equals("declare")
                    || (line.args().contains("len") && line.name().contains(" "))) {
                names.add(line.args().size() == 3 ? line.arg(0).replaceFirst("^req\\.f?hdr\\((.*)\\)$", "$1") : "");
            }
        }
        return Words.number(index) < names.size() ? names.get(Words.number(index)) : null;
    }

    /** Whether proxies append to this header, so that only the last item, which HAProxy reads, can be trusted. */
    static boolean isProxyChain(String header) {
        return header.matches("(?i)(x-forwarded-for|forwarded)(,.*)?");
    }

    String template(String format, RuleState state) {
        StringBuilder template = new StringBuilder();
        StringBuilder text = new StringBuilder();
        int end = 0;
        for (Matcher found = REFERENCE.matcher(format); found.find(); end = found.end()) {
            text.append(format, end, found.start());
            if (found.group().equals("%%")) {
                text.append('%');
                continue;
            }
            String sample = found.group(2) == null ? ALIASES.get(found.group(3)) : found.group(2);
            if (sample == null) {
                throw new Untranslatable("a % variable has no equivalent; see the variables of the access log");
            }
            if (rule.isOnResponse() && sample.matches("(f?hdr|req\\.|path|url).*")) {
                throw new Untranslatable(
                        "the value comes from a header or the URL of a response; set it in the backend");
            }
            String quote = found.group(1) != null && found.group(1).contains("+Q") ? "\"" : "";
            template.append(Words.literal(text.toString())).append(quote);
            template.append(value(SampleExpression.parse(sample), state)).append(quote);
            text.setLength(0);
        }
        return template + Words.literal(text + format.substring(end));
    }

    private String value(SampleExpression sample, RuleState state) {
        String argument = sample.argument();
        if (sample.fetch().equals("var")) {
            RuleState.Variable variable = state.variables.get(argument);
            if (variable == null || variable.sample() == null) {
                throw new Untranslatable("the value of a variable is not known; use the request itself");
            }
            return value(variable.sample().followedBy(sample.converters()), variable.then());
        }
        if (!sample.converters().isEmpty()) {
            Matcher choice = Pattern.compile("iif\\((\\w*),(\\w*)\\)").matcher(String.join(",", sample.converters()));
            if (sample.fetch().equals("ssl_fc") && choice.matches()) {
                return choice.group(bind.tls() ? 1 : 2);
            }
            if (sample.fetch().matches("f?hdr")
                    && argument.equalsIgnoreCase("host")
                    && sample.converters().stream().allMatch(each -> each.matches(AclTranslator.WITHOUT_PORT))
                    && header(argument, state).equals(HOST_HEADER)) {
                return "%{host}";
            }
            throw SampleExpression.unknownConverter(sample.converters().get(0));
        }
        if (state.rewrite != null && sample.fetch().matches("path|pathq|url")) {
            throw PathRewrite.changed();
        }
        return switch (sample.fetch()) {
            case "src" -> HaproxyModel.setsSource(bind.frontend()) ? "%{real_client}" : "%{client}";
            case "src_port" -> "%{client_port}";
            case "dst_port" -> bind.port() <= 0 ? "%{listener_port}" : String.valueOf(bind.port());
            case "ssl_fc" -> bind.tls() ? "1" : "0";
            case "method", "capture.req.method" -> "%{method}";
            case "path" -> "%{path}";
            case "query" -> "%{query}";
            case "url", "pathq", "capture.req.uri" -> "%{target}";
            case "unique-id", "uuid" -> "%{request_id}";
            case "ssl_fc_sni" -> "%{server_name}";
            case "ssl_fc_protocol" -> "%{tls_version}";
            case "ssl_fc_cipher" -> "%{tls_cipher}";
            case "fe_name" -> Words.literal(bind.frontend().name());
            case "be_name" -> "%{pool}";
            case "str" -> Words.literal(argument);
            case "env" -> HaproxyLexer.UNSET + "{" + AclTranslator.headerName(argument) + ":-}";
            case "hdr", "fhdr" -> header(AclTranslator.headerName(argument), state);
            case "capture.req.hdr" -> {
                String name = captured(bind.frontend(), argument);
                yield name == null ? "" : header(AclTranslator.headerName(name), new RuleState());
            }
            default -> {
                if (sample.fetch().equals("ssl_c_s_dn") && argument.equalsIgnoreCase("cn")) {
                    yield "%{client_name}";
                } else if (sample.fetch().equals("date") && argument.isEmpty() && rule.denies()) {
                    model.out()
                            .needsAction(
                                    rule.line(), "the time is in ISO 8601 form, not in seconds; check its readers");
                    yield "%{time}";
                } else if (sample.fetch().equals("res.timer.hdr") && rule.isOnResponse()) {
                    yield "%{response_ms}";
                } else if (sample.fetch().equals("srv_name") && rule.isOnResponse()) {
                    model.out().differs(rule.line(), "the endpoint's address is sent in place of the server's name");
                    yield "%{endpoint}";
                }
                throw Untranslatable.keyword("sample fetch", sample.fetch());
            }
        };
    }

    private String header(String name, RuleState state) {
        HeaderChanges.Change change = state.headers.of(name);
        if (change.removes() || !change.values().isEmpty()) {
            return change.values().isEmpty()
                    ? ""
                    : change.values().get(change.values().size() - 1);
        }
        if (isProxyChain(name)) {
            throw new Untranslatable(
                    "a client can forge the start of this header; use trusted-proxies and %{real_client}");
        } else if (!name.equalsIgnoreCase("host")) {
            model.out().differs(rule.line(), "the value is the header's first line; an empty value is not sent");
        }
        return "%{header." + Words.lower(name) + "}";
    }
}
