package io.millrace.proxy.feature.policy.respond;

import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The action {@code respond}: a fixed response. Its headers include Content-Type if it has a body. */
@NullMarked
record RespondConfig(int status, Map<String, ValueTemplate> headers, ValueTemplate body) implements ActionConfig {

    @Override
    public Protection protection() {
        return status >= 400 ? Protection.DENY : Protection.NONE;
    }

    /** A 404 hides the name and not the page, as nginx's {@code internal} does. */
    @Override
    public @Nullable Object pageCheck(MatchConfig route) {
        return status == 404 ? null : check(route);
    }

    @Override
    public Object check(MatchConfig route) {
        return List.of(status, headers, body);
    }

    /** The order of the headers counts, because the client sees it. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RespondConfig that
                && status == that.status
                && body.equals(that.body)
                && List.copyOf(headers.entrySet()).equals(List.copyOf(that.headers.entrySet()));
    }

    @Override
    public int hashCode() {
        return Objects.hash(status, headers, body);
    }

    @Override
    public String sample() {
        return "respond: { body: sample }";
    }

    @Override
    public String describe() {
        int bytes = body.text().getBytes(StandardCharsets.UTF_8).length;
        return "respond: " + status + (bytes == 0 ? "" : " with a body of " + bytes + " bytes");
    }
}
