package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.alarm.Alarm.Call;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.http.HostNames;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.ProbeTypes;
import io.millrace.proxy.config.value.Programs;
import io.millrace.proxy.config.value.Secret;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The keys of an alarm: who is called when the health of a pool changes. */
public final class AlarmSpec {
    static final int MAX_ALARMS = 64;
    private static final int MAX_WORDS = 64;
    private static final int MAX_URL = 2048;
    private static final String URL_EXPECTED =
            "http://HOST/... or https://HOST/..., without user, password or fragment";

    static final Key<String> NAME =
            Key.required("name", Scalars.name("an alarm"), "Unique name, used in logs and metrics");
    private static final Key<List<Located<Kind>>> ON = Key.required(
            "on",
            new ListType<>("kinds", Scalars.oneOf(Kind.class), 1, Kind.values().length, true),
            "Events that trigger the alarm");
    static final Key<List<Located<String>>> COMMAND = Key.optional(
            "command",
            ListType.of("words", ProbeTypes.argument(), 1, MAX_WORDS),
            "none",
            "Absolute path of a program, and its arguments. It runs without a shell and reads the event as JSON on"
                    + " stdin");
    static final Key<URI> WEBHOOK = Key.optional(
            "webhook",
            new Secret<>(address("a webhook")),
            "none",
            "URL that receives the event as a JSON POST; an alternative to command");
    private static final Key<Duration> TIMEOUT =
            Key.withDefault("timeout", Scalars.duration("100ms", "1m"), "5s", "Timeout for one call");
    private static final Key<Integer> RETRIES =
            Key.withDefault("retries", Scalars.whole(0, 10), "3", "Number of retries after a failed call");
    private static final Key<Integer> RATE_LIMIT = Key.withDefault(
            "rate-limit",
            Scalars.whole(1, 600),
            "10",
            "Maximum calls per minute. Further events are suppressed, and the newest is sent later");
    private static final Key<Integer> QUEUE = Key.withDefault(
            "queue",
            Scalars.whole(1, 10_000),
            "100",
            "Maximum events that wait during a call. When the queue is full, the oldest is dropped");

    static final Section SECTION = new Section(
            List.of(
                    NAME,
                    ON,
                    COMMAND,
                    WEBHOOK,
                    WebhookSpec.FORMAT,
                    WebhookSpec.HEADERS_FILE,
                    WebhookSpec.SIGNING_SECRET_FILE,
                    TIMEOUT,
                    RETRIES,
                    RATE_LIMIT,
                    QUEUE),
            Map.of(
                    "oneOf",
                    List.of(Map.of("required", List.of(COMMAND.name())), Map.of("required", List.of(WEBHOOK.name())))));

    private AlarmSpec() {}

    /** Never shown in a problem: addresses of webhooks and their like often are what gives access to them. */
    public static ScalarType<URI> address(String whose) {
        return new ScalarType<>(
                "the address of " + whose + ": " + URL_EXPECTED,
                Set.of(Tag.STR),
                Map.of("type", "string", "pattern", "^https?://", "maxLength", MAX_URL),
                text -> {
                    URI url = urlOrNull(text);
                    if (url == null) {
                        throw Refused.unseen("not valid" + HostNames.hint(text), URL_EXPECTED);
                    }
                    return url;
                });
    }

    private static URI urlOrNull(String text) {
        try {
            URI url = new URI(text);
            boolean good = text.length() <= MAX_URL && Alarm.complaintOrNull(new Call.Webhook(url)) == null;
            return good ? url : null;
        } catch (URISyntaxException notAnAddress) {
            return null;
        }
    }

    /** The rules between alarms, and between the keys of one. */
    static void check(List<Located<Values>> alarms, Reading reading) {
        CrossChecks.refuseRepeated("name", CrossChecks.said(alarms, NAME), Function.identity(), reading);
        for (Located<Values> alarm : alarms) {
            Values values = alarm.value();
            if (values.says(COMMAND) && values.says(WEBHOOK)) {
                reading.refuse(values.located(WEBHOOK).spot(), "webhook beside command (expected: one of them)");
            } else if (!values.says(COMMAND) && !values.says(WEBHOOK)) {
                reading.refuse(alarm.spot(), "missing key \"command\" (expected: command or webhook)");
            }
            Programs.check(values.items(COMMAND), reading);
            WebhookSpec.check(values, CrossChecks.present(values.items(ON)), reading);
        }
    }

    static Alarm build(Values alarm, String node) {
        EnumSet<Kind> kinds = EnumSet.noneOf(Kind.class);
        alarm.items(ON).forEach(kind -> kinds.add(kind.value()));
        URI webhook = alarm.of(WEBHOOK);
        return new Alarm(
                alarm.of(NAME),
                kinds,
                webhook != null
                        ? WebhookSpec.build(alarm, webhook, node)
                        : new Call.Command(alarm.items(COMMAND).stream()
                                .map(Located::value)
                                .toList()),
                alarm.of(TIMEOUT),
                alarm.of(RETRIES),
                alarm.of(RATE_LIMIT),
                alarm.of(QUEUE));
    }
}
