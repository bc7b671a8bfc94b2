package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Text with the {@code %{...}} variables of the access log. {@code %%} is a percent sign, and so is a lone one. */
@NullMarked
public record ValueTemplate(String text, List<LogPart> parts) {

    private static final int MAX_VARIABLES = 32;

    /** Not known until a request has ended. */
    private static final Set<LogField> AT_END = EnumSet.of(
            LogField.BYTES_IN,
            LogField.BYTES_OUT,
            LogField.DATAGRAMS_IN,
            LogField.DATAGRAMS_OUT,
            LogField.ENDED,
            LogField.DROPPED_HEADERS,
            LogField.DATA_MS,
            LogField.HAPROXY_TIMES);

    /** Not known until there is a response. */
    private static final Set<LogField> WITH_RESPONSE = EnumSet.of(
            LogField.STATUS,
            LogField.STATUS_COMMON,
            LogField.STATUS_HAPROXY,
            LogField.ZONE,
            LogField.TIER,
            LogField.ENDPOINT,
            LogField.AFFINITY,
            LogField.RETRIES,
            LogField.TRIAL,
            LogField.FAILURE,
            LogField.QUEUE_MS,
            LogField.CONNECT_MS,
            LogField.RESPONSE_MS);

    /** When a template is filled in, which decides the variables that it may use. */
    public enum Phase {
        REQUEST,
        RESPONSE
    }

    public ValueTemplate {
        parts = List.copyOf(parts);
    }

    public static ValueTemplate literal(String text) {
        return new ValueTemplate(text, List.of(new LogPart.Literal(text)));
    }

    public static ValueTemplate parse(String text, Phase phase) throws Refused {
        List<LogPart> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        int at = 0;
        while (at < text.length()) {
            if (text.startsWith("%{", at)) {
                int end = text.indexOf('}', at);
                if (end < 0) {
                    throw new Refused("%{ without } in", "%{name}, or %%{ for the characters");
                }
                LogFormat.addLiteral(parts, literal);
                parts.add(variable(text.substring(at + 2, end), phase));
                at = end + 1;
            } else {
                literal.append(text.charAt(at));
                at += text.startsWith("%%", at) ? 2 : 1;
            }
        }
        LogFormat.addLiteral(parts, literal);
        if (parts.stream().filter(part -> !(part instanceof LogPart.Literal)).count() > MAX_VARIABLES) {
            throw new Refused("too many variables in", "at most " + MAX_VARIABLES);
        }
        return new ValueTemplate(text, parts);
    }

    private static LogPart variable(String name, Phase phase) throws Refused {
        if (name.startsWith("backend_header.")
                && LogFormat.part(name.substring("backend_".length())) instanceof LogPart.RequestField header) {
            return new LogPart.BackendHeader(header.name());
        }
        LogPart part = LogFormat.part(name);
        if (part instanceof LogPart.Known known) {
            if (AT_END.contains(known.field())) {
                throw new Refused("%{" + name + "} is known only in the access log, not in", "another variable");
            }
            if (phase == Phase.REQUEST && WITH_RESPONSE.contains(known.field())) {
                throw new Refused("%{" + name + "} is known only in response-headers, not in", "another variable");
            }
        }
        return part;
    }

    public boolean usesClaims() {
        return parts.stream().anyMatch(LogPart.Claim.class::isInstance);
    }

    public boolean usesBackendHeaders() {
        return parts.stream().anyMatch(LogPart.BackendHeader.class::isInstance);
    }

    public boolean isConstant() {
        return parts.stream().allMatch(LogPart.Literal.class::isInstance);
    }
}
