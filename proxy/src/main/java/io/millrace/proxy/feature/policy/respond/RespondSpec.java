package io.millrace.proxy.feature.policy.respond;

import io.millrace.proxy.config.schema.ForeignVariables;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.config.value.HeaderValuesType;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The keys of the action {@code respond}. */
@NullMarked
public final class RespondSpec extends PolicyType<Values, RespondConfig> {

    private static final int MAX_BODY = 64 * 1024;
    private static final String CONTENT_TYPE_HEADER = "Content-Type";

    private static final Key<Integer> STATUS = Key.withDefault("status", Scalars.whole(200, 599), "200", "Status code");
    private static final Key<ValueTemplate> BODY = Key.optional(
            "body",
            Scalars.text(
                    "text of at most " + MAX_BODY + " characters",
                    MAX_BODY,
                    "[\\s\\S]*",
                    text -> ValueTemplate.parse(text, ValueTemplate.Phase.REQUEST)),
            "empty",
            "Body, sent as UTF-8. Variables are escaped for HTML, XML and JSON");
    private static final Key<String> CONTENT_TYPE = Key.withDefault(
            "content-type",
            Scalars.text("a media type such as application/json", 256, "[!-~]+/[ -~]+", text -> text),
            "text/plain; charset=utf-8",
            "Media type of the body");
    private static final Key<Map<String, ValueTemplate>> HEADERS = Key.optional(
            "headers",
            new HeaderValuesType(EditableHeaders.name(false), ValueTemplate.Phase.REQUEST, false),
            "none",
            "Further response headers");

    private static final Key<Values> KEY = Key.optional(
            "respond",
            new Section(List.of(STATUS, BODY, CONTENT_TYPE, HEADERS)),
            "none",
            "Action: send a fixed response (http only)");

    public RespondSpec() {
        super(KEY, Phase.ACTION, Merge.REPLACE);
    }

    @Override
    public RespondConfig build(Values respond) {
        ValueTemplate body = Objects.requireNonNullElse(respond.of(BODY), ValueTemplate.literal(""));
        Map<String, ValueTemplate> headers =
                new LinkedHashMap<>(Objects.requireNonNullElse(respond.of(HEADERS), Map.of()));
        boolean typed = headers.keySet().stream().anyMatch(CONTENT_TYPE_HEADER::equalsIgnoreCase);
        if (!typed && (!body.text().isEmpty() || respond.says(CONTENT_TYPE))) {
            headers.put(CONTENT_TYPE_HEADER, ValueTemplate.literal(respond.of(CONTENT_TYPE)));
        }
        return new RespondConfig(respond.of(STATUS), headers, body);
    }

    @Override
    public void check(Located<Values> respond, Reading reading) {
        Integer status = respond.value().of(STATUS);
        ValueTemplate body = respond.value().of(BODY);
        if (body != null) {
            ForeignVariables.warnInBody(
                    body.text(), respond.value().located(BODY).spot(), reading);
        }
        if (status != null
                && Set.of(204, 205, 304).contains(status)
                && body != null
                && !body.text().isEmpty()) {
            reading.refuse(
                    respond.value().located(BODY).spot(),
                    "body with status " + status + ", which has none (expected: another status, or no body)");
        }
    }

    @Override
    public void compile(RespondConfig config, PolicyContext context, PlanBuilder plan) {
        plan.action(new FixedResponse(config, context.listener(), context.scope()));
    }

    @Override
    public boolean usesPath() {
        return false;
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : return : write respond: { status: N } or redirect: { location: URL }");
    }
}
