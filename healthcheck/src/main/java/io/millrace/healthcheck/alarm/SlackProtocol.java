package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.alarm.Calling.Answer;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Slack's incoming webhooks: one message a second, and 429 with {@code Retry-After} above that. */
@NullMarked
record SlackProtocol(String node) implements WebhookProtocol {

    /** The response bodies that are safe to log. */
    private static final Set<String> ERRORS = Set.of(
            "action_prohibited",
            "channel_is_archived",
            "channel_not_found",
            "invalid_payload",
            "invalid_token",
            "no_active_hooks",
            "no_service",
            "no_team",
            "no_text",
            "rate_limited",
            "team_disabled");

    /** Slack reads {@code <...>} as a mention or link even when formatting is off. */
    @Override
    public String body(Message message) {
        String text = EventText.chat(node, message)
                .replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;");
        return AlarmJson.of(json -> {
            json.writeStartObject();
            json.writeStringProperty("text", text);
            json.writeBooleanProperty("mrkdwn", false);
            json.writeBooleanProperty("unfurl_links", false);
            json.writeBooleanProperty("unfurl_media", false);
            json.writeEndObject();
        });
    }

    @Override
    public int responseBytes(int status) {
        return status >= 400 ? 64 : 0;
    }

    @Override
    public long pauseNanos() {
        return TimeUnit.SECONDS.toNanos(1);
    }

    @Override
    public Answer judge(int status, String body) {
        Answer answer = WebhookProtocol.byStatus(status);
        if (answer.taken()) {
            return answer;
        }
        String error = ERRORS.contains(body.strip()) ? " (" + body.strip() + ")" : "";
        return new Answer(false, answer.worthRetry(), answer.why() + error);
    }
}
