package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogPart;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A format of lines, ready to write them. Threading: immutable. */
public final class LineFormat {

    private static final String REQUEST_ID = "x-request-id";
    private static final String TRACEPARENT = "traceparent";

    /**
     * A step of writing a line.
     *
     * @param before text as it stands, empty for none
     * @param fieldOrNull what is known, or null for a field of the request
     * @param slot of the text that it takes, -1 for none
     * @param claimOrNull the name of the claim that it writes instead
     */
    private record Step(FixedText before, LogField fieldOrNull, int slot, String claimOrNull) {

        Step(FixedText before, LogField fieldOrNull, int slot) {
            this(before, fieldOrNull, slot, null);
        }
    }

    private final Step[] steps;
    private final List<byte[]> fieldNames = new ArrayList<>();
    private final List<String> known = new ArrayList<>();
    private final FixedText after;
    private final boolean json;
    private final boolean isDefault;
    private final boolean showsRealClient;
    private final boolean showsScheme;
    private final boolean showsDroppedHeaders;
    private final boolean showsListenerPort;

    public LineFormat(LogFormat format) {
        json = format.json();
        isDefault = format.equals(LogFormat.of("json", Protocol.HTTP));
        showsRealClient = format.parts().contains(new LogPart.Known(LogField.REAL_CLIENT));
        showsDroppedHeaders = format.parts().contains(new LogPart.Known(LogField.DROPPED_HEADERS));
        showsScheme = format.parts().contains(new LogPart.Known(LogField.SCHEME));
        showsListenerPort = format.parts().contains(new LogPart.Known(LogField.LISTENER_PORT));
        List<Step> planned = new ArrayList<>();
        StringBuilder before = new StringBuilder(json ? "{" : "");
        for (LogPart part : format.parts()) {
            if (part instanceof LogPart.Literal literal) {
                before.append(literal.text());
                continue;
            }
            Step step = step(part);
            if (json) {
                before.append(planned.isEmpty() ? "" : ",")
                        .append('"')
                        .append(name(part))
                        .append("\":");
            }
            planned.add(
                    new Step(new FixedText(before.toString()), step.fieldOrNull(), step.slot(), step.claimOrNull()));
            before.setLength(0);
        }
        steps = planned.toArray(Step[]::new);
        after = new FixedText(before + (json ? "}" : ""));
    }

    public boolean showsDroppedHeaders() {
        return showsDroppedHeaders;
    }

    private Step step(LogPart part) {
        if (part instanceof LogPart.Claim claim) {
            return new Step(null, null, -1, claim.name());
        }
        return part instanceof LogPart.Known fact ? known(fact.field()) : field((LogPart.RequestField) part);
    }

    private Step known(LogField field) {
        return switch (field) {
            case REQUEST_ID -> new Step(null, field, slot(REQUEST_ID));
            case TRACEPARENT -> new Step(null, field, slot(TRACEPARENT));
            default -> new Step(null, field, -1);
        };
    }

    private Step field(LogPart.RequestField field) {
        return new Step(null, null, slot(field.name()));
    }

    private int slot(String name) {
        if (!known.contains(name)) {
            known.add(name);
            fieldNames.add(ascii(name));
        }
        return AccessRecord.FIRST_FIELD + known.indexOf(name);
    }

    private static String name(LogPart part) {
        return part instanceof LogPart.Known fact
                ? fact.field().word()
                : ((LogPart.RequestField) part).name().replace('-', '_');
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The fields of requests that lines show, in lower case. Ownership: not to be changed. */
    List<byte[]> fieldNames() {
        return fieldNames;
    }

    boolean showsRealClient() {
        return showsRealClient;
    }

    boolean showsScheme() {
        return showsScheme;
    }

    boolean showsListenerPort() {
        return showsListenerPort;
    }

    void write(AccessRecord record, LineWriter out) {
        if (isDefault) {
            out.begin(json);
            out.asItStands(steps[0].before());
            if (out.tryDefault(record)) {
                out.asItStands(after);
                out.end();
                return;
            }
        }
        writeSteps(record, out);
    }

    void writeSteps(AccessRecord record, LineWriter out) {
        out.begin(json);
        for (Step step : steps) {
            out.asItStands(step.before());
            if (step.claimOrNull() != null) {
                out.claim(record, step.claimOrNull());
            } else if (step.fieldOrNull() == null) {
                out.text(record, step.slot());
            } else {
                out.fact(step.fieldOrNull(), step.slot(), record);
            }
        }
        out.asItStands(after);
        out.end();
    }
}
