package io.millrace.proxy.feature.policy.respond;

import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.policy.TextBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The action {@code respond}. A response without variables is built once. */
@NullMarked
final class FixedResponse implements LocalAction {

    private final int status;
    private final Map<String, Template> headers = new LinkedHashMap<>();
    private final Template body;
    private final boolean constant;
    private final boolean needsRecord;
    private final PolicyCounter sent;
    private volatile @Nullable LocalResponse built;

    FixedResponse(RespondConfig config, String listener, PolicyScope scope) {
        config.headers().forEach((name, value) -> headers.put(name, Template.of(value, listener, Escaping.NONE)));
        List<ValueTemplate> templates = new ArrayList<>(config.headers().values());
        templates.add(config.body());
        this.status = config.status();
        this.body = Template.of(config.body(), listener, escaping(config));
        this.constant = templates.stream().allMatch(ValueTemplate::isConstant);
        this.needsRecord = templates.stream().anyMatch(Template::needsRecord);
        this.sent = scope.counter("respond", "sent");
    }

    private static Escaping escaping(RespondConfig config) {
        String type = config.headers().entrySet().stream()
                .filter(header -> header.getKey().equalsIgnoreCase("Content-Type"))
                .map(header -> header.getValue().text().toLowerCase(Locale.ROOT))
                .findFirst()
                .orElse("");
        if (type.contains("json") || type.contains("javascript")) {
            return Escaping.JSON;
        }
        return type.startsWith("text/plain") ? Escaping.NONE : Escaping.HTML;
    }

    @Override
    public boolean needsRecord() {
        return needsRecord;
    }

    @Override
    public Decision apply(Request request) {
        request.record(sent);
        LocalResponse response = built;
        if (response == null) {
            response = build(request);
            if (constant) {
                built = response;
            }
        }
        return response;
    }

    private LocalResponse build(Request request) {
        LocalResponse.Builder response = LocalResponse.status(status);
        headers.forEach((name, template) -> {
            TextBuffer value = template.render(request);
            if (value.length() > 0) {
                response.header(name, value.toString());
            }
        });
        TextBuffer text = body.render(request);
        return response.body(Arrays.copyOf(text.bytes(), text.length())).build();
    }
}
