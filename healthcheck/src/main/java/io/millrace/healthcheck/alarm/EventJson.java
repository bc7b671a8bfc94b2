package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.command.Program;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import java.util.List;
import tools.jackson.core.JsonGenerator;

/**
 * A message as JSON:
 *
 * <pre>{@code
 * {"alarm":"pager","event":"FAILOVER","trouble":true,"sequence":12,"at":"2026-03-01T10:00:00Z","pool":"api",
 *  "subject":"tier 0","before":"100/0","after":"0/100","suppressed":0,
 *  "times":{"verdictNanos":1500000000,"sharesNanos":1500400000},
 *  "causes":[{"sequence":11,"words":"ENDPOINT_DOWN ..."}],"causesLeftOut":0}
 * }</pre>
 *
 * <p>Limits: never longer than the input of a program, {@link Program#MAX_INPUT_BYTES}. Long words are cut, and causes that do
 * not fit are left out and counted. Times that are not known are missing.
 */
final class EventJson {

    /** Of each word of the event: 100, so that all of them fit even when each character is escaped. */
    private static final int MAX_WORD = 100;

    /** Of each cause: a result's detail and what surrounds it. */
    private static final int MAX_CAUSE = 200;

    /** Kept free behind the causes for what ends the text. */
    private static final int TAIL = 40;

    private EventJson() {}

    static String of(Message message) {
        Transition transition = message.transition();
        return AlarmJson.of(json -> {
            json.writeStartObject();
            json.writeStringProperty("alarm", word(message.alarm()));
            json.writeStringProperty("event", message.event());
            json.writeBooleanProperty("trouble", transition.kind().trouble());
            json.writeNumberProperty("sequence", transition.sequence());
            json.writeStringProperty("at", transition.at().toString());
            json.writeStringProperty("pool", word(transition.pool()));
            json.writeStringProperty("subject", word(transition.subject()));
            json.writeStringProperty("before", word(transition.before()));
            json.writeStringProperty("after", word(transition.after()));
            if (transition.drill() != null) {
                json.writeStringProperty("drill", word(transition.drill()));
            }
            json.writeNumberProperty("suppressed", message.suppressed());
            times(json, transition.times());
            int leftOut = causes(json, transition.causes());
            json.writeNumberProperty("causesLeftOut", leftOut);
            json.writeEndObject();
        });
    }

    private static void times(JsonGenerator json, Times times) {
        json.writeObjectPropertyStart("times");
        time(json, "verdictNanos", times.verdictNanos());
        time(json, "sharesNanos", times.sharesNanos());
        time(json, "halfMovedNanos", times.halfMovedNanos());
        time(json, "mostMovedNanos", times.mostMovedNanos());
        time(json, "allMovedNanos", times.allMovedNanos());
        json.writeEndObject();
    }

    private static void time(JsonGenerator json, String name, long nanos) {
        if (nanos != Times.NOT_KNOWN) {
            json.writeNumberProperty(name, nanos);
        }
    }

    /** Returns how many did not fit. */
    private static int causes(JsonGenerator json, List<Cause> causes) {
        json.writeArrayPropertyStart("causes");
        int written = 0;
        for (Cause cause : causes) {
            String item = AlarmJson.of(alone -> cause(alone, cause));
            if (AlarmJson.length(json) + Math.min(written, 1) + item.length() > Program.MAX_INPUT_BYTES - TAIL) {
                break;
            }
            json.writeRawValue(item);
            written++;
        }
        json.writeEndArray();
        return causes.size() - written;
    }

    private static void cause(JsonGenerator json, Cause cause) {
        json.writeStartObject();
        if (cause.sequence() != Cause.NO_TRANSITION) {
            json.writeNumberProperty("sequence", cause.sequence());
        }
        json.writeStringProperty("words", cut(cause.words(), MAX_CAUSE));
        json.writeEndObject();
    }

    private static String word(String text) {
        return cut(text, MAX_WORD);
    }

    static String cut(String text, int length) {
        return text.length() <= length ? text : text.substring(0, length - 3) + "...";
    }
}
