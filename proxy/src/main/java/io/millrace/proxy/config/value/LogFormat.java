package io.millrace.proxy.config.value;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Nearest;
import io.millrace.proxy.config.schema.Refused;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The form of an access log's lines.
 *
 * @param json whether a line is an object whose members are {@code parts}, none of which is a literal
 * @param parts in their order
 */
public record LogFormat(boolean json, List<LogPart> parts) {

    public static final String EXPECTED = "json, clf, haproxy, or a pattern such as '%{client} %{request} %{status}'";
    public static final int MAX_LENGTH = 2000;

    /** ASCII that can be seen, and the space. */
    public static final String FORM = "[ -~]+";

    private static final Pattern NAMED = Pattern.compile("%\\{([^}]*)}|%%|%");
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9!#$&'*+.^_`|~-]{1,64}");
    private static final String HEADER = "header.";

    private static final String CLAIM = "claim.";
    private static final String CLF =
            "%{client} - %{client_name} [%{time_common}] \"%{request}\" %{status_common} %{bytes_out}"
                    + " \"%{header.referer}\" \"%{header.user-agent}\"";
    private static final String HAPROXY = "%{client}:%{client_port} [%{time_haproxy}] %{listener} %{pool}/%{endpoint}"
            + " %{haproxy_times} %{status_haproxy} %{bytes_out} - - %{ended}-- 0/0/0/0/%{retries} 0/0 \"%{request}\"";
    private static final String HAPROXY_TCP =
            "%{client}:%{client_port} [%{time_haproxy}] %{listener} %{pool}/%{endpoint}"
                    + " %{haproxy_times} %{bytes_out} %{ended} 0/0/0/0/%{retries} 0/0";

    private static final List<LogField> JSON_TCP = List.of(
            LogField.TIME,
            LogField.LISTENER,
            LogField.PROTOCOL,
            LogField.CLIENT,
            LogField.CLIENT_PORT,
            LogField.BYTES_IN,
            LogField.BYTES_OUT,
            LogField.POOL,
            LogField.ZONE,
            LogField.TIER,
            LogField.ENDPOINT,
            LogField.AFFINITY,
            LogField.RETRIES,
            LogField.ENDED,
            LogField.FAILURE,
            LogField.QUEUE_MS,
            LogField.CONNECT_MS,
            LogField.TOTAL_MS,
            LogField.TLS_VERSION,
            LogField.SERVER_NAME);
    private static final List<LogField> JSON_UDP = List.of(
            LogField.TIME,
            LogField.LISTENER,
            LogField.PROTOCOL,
            LogField.CLIENT,
            LogField.CLIENT_PORT,
            LogField.BYTES_IN,
            LogField.BYTES_OUT,
            LogField.DATAGRAMS_IN,
            LogField.DATAGRAMS_OUT,
            LogField.POOL,
            LogField.ZONE,
            LogField.TIER,
            LogField.ENDPOINT,
            LogField.AFFINITY,
            LogField.ENDED,
            LogField.FAILURE,
            LogField.TOTAL_MS);
    private static final List<LogField> JSON_HTTP = List.of(
            LogField.TIME,
            LogField.LISTENER,
            LogField.PROTOCOL,
            LogField.CLIENT,
            LogField.CLIENT_PORT,
            LogField.METHOD,
            LogField.HOST,
            LogField.TARGET,
            LogField.STATUS,
            LogField.BYTES_IN,
            LogField.BYTES_OUT,
            LogField.POOL,
            LogField.ZONE,
            LogField.TIER,
            LogField.ENDPOINT,
            LogField.AFFINITY,
            LogField.RETRIES,
            LogField.ENDED,
            LogField.FAILURE,
            LogField.REQUEST_MS,
            LogField.QUEUE_MS,
            LogField.CONNECT_MS,
            LogField.RESPONSE_MS,
            LogField.DATA_MS,
            LogField.TOTAL_MS,
            LogField.TLS_VERSION,
            LogField.REQUEST_ID,
            LogField.TRACEPARENT);
    private static final List<String> JSON_HEADERS = List.of("user-agent", "referer");

    /** These come last, so that the members of 0.3.0 keep their positions. */
    private static final List<LogField> JSON_HTTP_END =
            List.of(LogField.ROUTE, LogField.REASON, LogField.REAL_CLIENT, LogField.TRIAL);

    public LogFormat {
        parts = List.copyOf(parts);
    }

    /** The format of a listener by its name or its pattern. Errors: {@link IllegalArgumentException}. */
    public static LogFormat of(String text, Protocol protocol) {
        return switch (text) {
            case "json" -> json(protocol);
            case "clf" -> pattern(CLF);
            case "haproxy" -> pattern(protocol.speaksHttp() ? HAPROXY : HAPROXY_TCP);
            default -> pattern(text);
        };
    }

    private static LogFormat json(Protocol protocol) {
        List<LogPart> parts = new ArrayList<>();
        List<LogField> ofBytes = protocol == Protocol.UDP ? JSON_UDP : JSON_TCP;
        (protocol.speaksHttp() ? JSON_HTTP : ofBytes).forEach(field -> parts.add(new LogPart.Known(field)));
        if (protocol.speaksHttp()) {
            JSON_HEADERS.forEach(name -> parts.add(new LogPart.RequestField(name)));
            JSON_HTTP_END.forEach(field -> parts.add(new LogPart.Known(field)));
        }
        return new LogFormat(true, parts);
    }

    private static LogFormat pattern(String text) {
        try {
            return new LogFormat(false, parts(text));
        } catch (Refused refused) {
            throw new IllegalArgumentException(refused.message(text), refused);
        }
    }

    /** Returns the text if it is a format, so that {@link #of} takes it. */
    public static String checked(String text) throws Refused {
        if (!List.of("json", "clf", "haproxy").contains(text)) {
            if (!text.contains("%")) {
                throw new Refused("not a format", EXPECTED);
            }
            parts(text);
        }
        return text;
    }

    private static List<LogPart> parts(String text) throws Refused {
        List<LogPart> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        Matcher named = NAMED.matcher(text);
        int end = 0;
        while (named.find()) {
            literal.append(text, end, named.start());
            end = named.end();
            if (named.group().equals("%%")) {
                literal.append('%');
            } else if (named.group(1) == null) {
                throw new Refused("a single %", "%{name}, or %% for the sign");
            } else {
                addLiteral(parts, literal);
                parts.add(part(named.group(1)));
            }
        }
        literal.append(text, end, text.length());
        addLiteral(parts, literal);
        return parts;
    }

    static void addLiteral(List<LogPart> parts, StringBuilder literal) {
        if (!literal.isEmpty()) {
            parts.add(new LogPart.Literal(literal.toString()));
            literal.setLength(0);
        }
    }

    static LogPart part(String name) throws Refused {
        if (name.startsWith(HEADER)) {
            String field = name.substring(HEADER.length());
            if (!TOKEN.matcher(field).matches()) {
                throw new Refused("\"%{" + name + "}\" names no field", "%{header.name}, such as %{header.user-agent}");
            }
            return new LogPart.RequestField(field.toLowerCase(Locale.ROOT));
        }
        if (name.startsWith(CLAIM)) {
            String claim = name.substring(CLAIM.length());
            if (!claim.matches(LogPart.Claim.FORM)) {
                throw new Refused("\"%{" + name + "}\" names no claim in", "%{claim.name}, such as %{claim.sub}");
            }
            return new LogPart.Claim(claim);
        }
        LogField field = LogField.ofWordOrNull(name);
        if (field == null) {
            List<String> known =
                    Arrays.stream(LogField.values()).map(LogField::word).toList();
            String nearest = Nearest.of(name, known);
            String hint =
                    nearest == null ? "%{header.name} or one of " + String.join(", ", known) : "%{" + nearest + "}";
            throw new Refused("\"%{" + name + "}\" is not known in", hint);
        }
        return new LogPart.Known(field);
    }
}
