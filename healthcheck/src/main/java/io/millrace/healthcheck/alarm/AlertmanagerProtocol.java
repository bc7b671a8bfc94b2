package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * API v2 of Prometheus Alertmanager. Labels identify an alert, so they contain nothing that changes while a problem
 * lasts. An alert is resolved once its {@code endsAt} has passed.
 */
@NullMarked
record AlertmanagerProtocol(String node, InstantSource wallClock) implements WebhookProtocol {

    /** How long an alert fires unless it is sent again. */
    static final Duration LIFETIME = Duration.ofMinutes(4);

    private static final String API_PATH = "/api/v2/alerts";
    private static final Pattern UNDERSCORE = Pattern.compile("_");

    @Override
    public URI url(URI configured) {
        boolean base = configured.getRawPath().length() <= 1 && configured.getRawQuery() == null;
        return base ? configured.resolve(API_PATH) : configured;
    }

    /** A path may be the endpoint of a relay or the prefix of an Alertmanager. Only the response shows which. */
    @Override
    public @Nullable URI fallbackUrl(URI configured) {
        URI first = url(configured);
        boolean complete = first.getRawQuery() != null || first.getRawPath().matches(".*/v[0-9]+/alerts/?");
        return complete ? null : URI.create(first.toString().replaceFirst("/+$", "") + API_PATH);
    }

    @Override
    public String body(Message message) {
        return body(List.of(message), List.of());
    }

    String body(Collection<Message> firing, Collection<Message> resolved) {
        Instant now = wallClock.instant();
        return AlarmJson.of(json -> {
            json.writeStartArray();
            firing.forEach(alert -> write(json, alert, now, now.plus(LIFETIME)));
            resolved.forEach(alert -> write(json, alert, now, now));
            json.writeEndArray();
        });
    }

    private void write(JsonGenerator json, Message alert, Instant now, Instant endsAt) {
        Transition event = alert.transition();
        json.writeStartObject().writeObjectPropertyStart("labels");
        json.writeStringProperty("alertname", alertName(alert.event()));
        json.writeStringProperty("severity", severity(event.kind()));
        json.writeStringProperty("instance", node);
        json.writeStringProperty("alarm", alert.alarm());
        if (!alert.test()) {
            json.writeStringProperty("pool", event.pool());
            json.writeStringProperty("subject", event.subject());
        }
        if (event.drill() != null) {
            json.writeStringProperty("drill", event.drill());
        }
        json.writeEndObject().writeObjectPropertyStart("annotations");
        json.writeStringProperty("summary", EventText.summary(alert));
        json.writeStringProperty("description", EventText.causes(event));
        json.writeEndObject();
        // Alertmanager refuses an alert that ends before it starts, as it could after the clock was set back.
        json.writeStringProperty("startsAt", (event.at().isAfter(now) ? now : event.at()).toString());
        json.writeStringProperty("endsAt", endsAt.toString());
        json.writeEndObject();
    }

    /** {@code MillraceEndpointDown} for {@code ENDPOINT_DOWN}. */
    private static String alertName(String event) {
        return UNDERSCORE
                .splitAsStream(event)
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining("", "Millrace", ""));
    }

    private static String severity(Kind kind) {
        if (kind == Kind.POOL_EMPTY || kind == Kind.PANIC_ENTERED) {
            return "critical";
        }
        return kind.trouble() ? "warning" : "info";
    }
}
