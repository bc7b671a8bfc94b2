package io.millrace.proxy.feature.policy.redirect;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PrefixChange;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The action {@code redirect}. No part of the request can turn a path into a host. Immutable. */
@NullMarked
final class Redirect implements LocalAction {

    private final RedirectConfig config;
    private final @Nullable Template location;
    private final Template host;
    private final Template target;
    private final @Nullable PrefixChange prefix;
    private final PathView form;
    private final PolicyCounter sent;
    private final int writeStatus;

    Redirect(RedirectConfig config, MatchConfig matched, String listener, PolicyScope scope) {
        this.config = config;
        this.writeStatus = config.writeStatus();
        ValueTemplate url = config.location();
        this.location =
                url == null ? null : Template.ofUrl(config.regex() == null ? url : GroupLocation.marked(url), listener);
        this.form = TargetConditions.view(matched);
        this.host = Template.ofUrl(Objects.requireNonNullElse(config.host(), variable(LogField.HOST)), listener);
        this.target = Template.ofUrl(variable(LogField.TARGET), listener);
        this.prefix = config.prefix() == null ? null : new PrefixChange(matched, config.prefix());
        this.sent = scope.counter("redirect", "sent");
    }

    private static ValueTemplate variable(LogField field) {
        return new ValueTemplate("%{" + field.word() + "}", List.of(new LogPart.Known(field)));
    }

    @Override
    public boolean needsRecord() {
        return config.location() != null && Template.needsRecord(config.location());
    }

    @Override
    public Decision apply(Request request) {
        request.record(sent);
        Method method = request.head().method();
        return LocalResponse.status(method == Method.GET || method == Method.HEAD ? config.readStatus() : writeStatus)
                .header("Location", url(request))
                .build();
    }

    private String url(Request request) {
        if (location != null) {
            TextBuffer url = location.render(request);
            if (config.regex() != null) {
                GroupLocation marked = new GroupLocation(url.toString(), config.regex(), form);
                url = TextBuffer.of(request.worker());
                marked.write(request.head(), url);
            }
            String text = Objects.requireNonNull(config.location()).text();
            boolean absolute = text.startsWith("%{scheme}") || text.startsWith("//");
            if (!absolute && "%/$".indexOf(text.charAt(0)) >= 0) {
                url.startWithOneSlash();
            }
            return url.toString();
        }
        boolean sameOrigin = config.scheme() == null && config.host() == null && config.port() == 0;
        return (sameOrigin ? "" : origin(request)) + pathAndQuery(request);
    }

    private String origin(Request request) {
        String ownScheme = request.secure() ? "https" : "http";
        String scheme = Objects.requireNonNullElse(config.scheme(), ownScheme);
        String authority = host.render(request).toString();
        int colon = authority.lastIndexOf(':');
        int hostEnd = colon > authority.lastIndexOf(']') ? colon : authority.length();
        String port = authority.substring(hostEnd);
        if (config.port() != 0) {
            port = ":" + config.port();
        } else if (config.host() == null && scheme.equals(ownScheme) && !leavesReportedScheme(request)) {
            RequestHead head = request.head();
            port = new String(
                    head.bytes(), head.hostEnd(), head.authorityEnd() - head.hostEnd(), StandardCharsets.US_ASCII);
        }
        boolean implied = port.equals(scheme.equals("https") ? ":443" : ":80");
        return scheme + "://" + authority.substring(0, hostEnd) + (implied ? "" : port);
    }

    /** A trusted proxy may report http although it connects with TLS. */
    private boolean leavesReportedScheme(Request request) {
        return config.scheme() != null
                && !config.scheme().equals(request.scheme().word());
    }

    private String pathAndQuery(Request request) {
        if (prefix == null && config.path() == null) {
            return target.render(request).toString();
        }
        RequestHead head = request.head();
        TextBuffer out = TextBuffer.of(request.worker());
        if (prefix == null) {
            out.add(Objects.requireNonNull(config.path()));
        } else {
            prefix.write(head, out);
        }
        out.add(head.bytes(), head.pathEnd(), head.targetEnd());
        out.startWithOneSlash();
        // Browsers read a backslash as a slash.
        return out.toString().replace("\\", "%5C");
    }
}
