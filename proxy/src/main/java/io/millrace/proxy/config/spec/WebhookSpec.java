package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.alarm.Alarm.Call;
import io.millrace.healthcheck.alarm.WebhookFormat;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.config.value.SecretHeaders;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of an alarm that apply only to webhooks. */
@NullMarked
final class WebhookSpec {

    static final Key<WebhookFormat> FORMAT =
            Key.withDefault("format", Scalars.oneOf(WebhookFormat.class), "json", "Payload format of the webhook");
    static final Key<SecretHeaders> HEADERS_FILE = Key.optional(
            "headers-file",
            new SecretFileType<>(SecretHeaders::ofFile),
            "none",
            "File with request headers for the webhook, one Name: value on each line");
    static final Key<String> SIGNING_SECRET_FILE = Key.optional(
            "signing-secret-file",
            new SecretFileType<>(WebhookSpec::signingSecret),
            "none",
            "File with the signing secret of a DingTalk robot");

    private WebhookSpec() {}

    private static String signingSecret(String text) {
        if (!text.strip().matches("[\\x21-\\x7e]+")) {
            throw new IllegalArgumentException("not a secret (expected: one word, such as SEC...)");
        }
        return text.strip();
    }

    static void check(Values alarm, List<Located<Kind>> kinds, Reading reading) {
        if (!alarm.says(AlarmSpec.WEBHOOK)) {
            for (Key<?> key : List.of(FORMAT, HEADERS_FILE, SIGNING_SECRET_FILE)) {
                if (alarm.says(key)) {
                    reading.refuse(alarm.located(key).spot(), key.name() + " without webhook (expected: both)");
                }
            }
            return;
        }
        WebhookFormat format = alarm.of(FORMAT);
        if (alarm.says(SIGNING_SECRET_FILE) && format != null && format != WebhookFormat.DINGTALK) {
            reading.refuse(
                    alarm.located(SIGNING_SECRET_FILE).spot(),
                    "only DingTalk uses a signing secret (expected: format: dingtalk)");
        }
        if (format == WebhookFormat.ALERTMANAGER) {
            checkAlerts(kinds, reading);
        }
    }

    private static void checkAlerts(List<Located<Kind>> kinds, Reading reading) {
        if (!kinds.isEmpty() && kinds.stream().noneMatch(kind -> kind.value().trouble())) {
            reading.refuse(
                    kinds.get(0).spot(),
                    "none of these events raises an alert in Alertmanager (expected: a problem, such as endpoint-down)");
            return;
        }
        for (Located<Kind> kind : kinds) {
            if (kind.value() == Kind.ADMIN_CHANGED) {
                reading.warn(kind.spot(), "admin-changed is not a problem, so it raises no alert in Alertmanager");
            }
        }
    }

    static Call.Webhook build(Values alarm, URI url, String node) {
        WebhookFormat format = alarm.of(FORMAT);
        return new Call.Webhook(
                url,
                format,
                Objects.requireNonNullElse(alarm.of(HEADERS_FILE), SecretHeaders.NONE)
                        .byName(),
                Objects.requireNonNullElse(alarm.of(SIGNING_SECRET_FILE), ""),
                format == WebhookFormat.JSON ? "" : node);
    }
}
