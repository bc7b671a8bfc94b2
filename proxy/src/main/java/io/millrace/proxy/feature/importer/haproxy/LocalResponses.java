package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.config.value.UrlParts;
import io.millrace.proxy.config.value.WholeResponse;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The actions for what HAProxy answers by itself. */
@NullMarked
final class LocalResponses {

    private static final int MAX_BODY = 65_536;

    /** A URL whose host is the request's without a first label, such as www. */
    private static final Pattern SHORTENED_HOST =
            Pattern.compile("(?i)(https?://%\\[(?:req\\.)?hdr\\(host\\)),regsub\\(\\^(\\w+\\\\?\\.),,?i?\\)]");

    private final HaproxyModel model;

    LocalResponses(HaproxyModel model) {
        this.model = model;
    }

    static Mapping status(int status) {
        return Mapping.of("respond", Mapping.of("status", status));
    }

    /** The response at a monitor-uri. A monitor may look for its text. */
    static Mapping monitor() {
        return Mapping.of(
                "respond",
                Mapping.of("status", 200)
                        .put("content-type", "text/html")
                        .put("body", "<html><body><h1>200 OK</h1>\nService ready.\n</body></html>\n"));
    }

    /** The 503 of a section without servers. An errorfile with another status is a way to serve a fixed file. */
    Mapping unavailable(ProxySection section) {
        Mapping action = status(503);
        if (new ErrorFiles(model).pages(section).get("503") instanceof String file) {
            String text = String.valueOf(model.text(section.header(), file));
            if (parse(text).status() < 500 && fitsRespond(text)) {
                model.guard(section.header(), () -> action.putAll(fromErrorFile(text)));
            }
        }
        return action;
    }

    static WholeResponse parse(String text) {
        try {
            WholeResponse response = WholeResponse.parse(text);
            if (response == null) {
                throw new Untranslatable("its file has no status line; name it in error-pages");
            }
            return response;
        } catch (IllegalArgumentException invalid) {
            throw new Untranslatable(invalid.getMessage() + "; correct the page");
        }
    }

    private static Mapping fromErrorFile(String text) {
        WholeResponse file = parse(text);
        Mapping respond = Mapping.of("status", file.status());
        file.headers().forEach(line -> header(respond, line.getKey(), Words.literal(line.getValue())));
        return Mapping.of("respond", respond.put("body", Words.literal(text.substring(file.bodyStart()))));
    }

    private static boolean fitsRespond(String text) {
        return text.length() <= MAX_BODY / 2 && !text.contains("\ufffd");
    }

    String text(Directive line, String name) {
        String text = model.text(line, name);
        if (text == null || !fitsRespond(text)) {
            throw new Untranslatable("its file is unreadable, large or not text; serve it with static or error-pages");
        }
        return text;
    }

    /** For return, deny and tarpit. */
    Mapping reply(ProxyRule rule, int defaultStatus, UnaryOperator<String> template) {
        Mapping respond = Mapping.of("status", defaultStatus);
        int status = defaultStatus;
        for (int i = 0; i < rule.args().size(); i += 2) {
            String value = rule.arg(i + 1);
            switch (rule.arg(i)) {
                case "status", "deny_status" -> status = Words.number(value);
                case "content-type" -> respond.put("content-type", value);
                case "string" -> respond.put("body", Words.literal(value));
                case "lf-string" -> respond.put("body", template.apply(value));
                case "file" -> respond.put("body", Words.literal(text(rule.line(), value)));
                case "lf-file" -> respond.put("body", template.apply(text(rule.line(), value)));
                case "hdr" -> header(respond, value, template.apply(rule.arg(++i + 1)));
                case "default-errorfiles" -> i--;
                case "errorfile" -> {
                    return fromErrorFile(text(rule.line(), value));
                }
                default -> throw Untranslatable.keyword("option", rule.arg(i));
            }
        }
        if (status < 200 || status > 599 || String.valueOf(respond.get("body")).indexOf(HaproxyLexer.UNSET) >= 0) {
            throw new Untranslatable("respond needs a status of 200..599 and a body without env(); correct it");
        }
        return Mapping.of("respond", respond.put("status", status));
    }

    private static void header(Mapping respond, String name, String value) {
        if (name.equalsIgnoreCase("Content-Type")) {
            respond.put("content-type", value);
        } else if (!EditableHeaders.isFixed(name)) {
            Mapping headers = respond.child("headers");
            Object earlier = headers.get(AclTranslator.headerName(name));
            headers.put(name, (earlier == null ? "" : earlier + ", ") + Words.expandable(value));
        }
    }

    static Mapping challenge(ProxyRule rule) {
        String realm = Objects.requireNonNullElse(
                rule.readAfter("realm"), rule.section().name());
        Mapping action = status(401);
        String plain = realm.replaceAll("[^ -~]|[\"\\\\%$]", "");
        header(action.child("respond"), "WWW-Authenticate", "Basic realm=\"" + plain + "\"");
        return action;
    }

    /** Also adds the rule's cookie to the state. */
    Mapping redirect(ProxyRule rule, RuleState state, UnaryOperator<String> template) {
        Map<String, String> options = new HashMap<>();
        for (int i = 0; i < rule.args().size(); i++) {
            String option = rule.arg(i);
            if (!option.matches("location|prefix|scheme|code|(set|clear)-cookie|drop-query|append-slash")) {
                throw Untranslatable.keyword("option", option);
            }
            options.put(option, option.matches("drop-query|append-slash") ? "" : rule.arg(++i));
        }
        options.replaceAll((option, value) -> {
            Matcher host = SHORTENED_HOST.matcher(value);
            if (!host.lookingAt()) {
                return value;
            }
            HeaderChanges.ByPattern cut =
                    new HeaderChanges.ByPattern("Location", "(?i)^(https?://)" + host.group(2), "$1");
            state.responseEdits.add(new RuleState.ResponseEdits(List.of(), HeaderChanges.NONE.with(cut), false));
            return host.replaceFirst("$1]");
        });
        Mapping redirect = Mapping.of("status", Words.number(options.getOrDefault("code", "302")));
        String location = options.get("location");
        if (location == null) {
            if (state.rewrite != null) {
                throw PathRewrite.changed();
            }
            String prefix = options.get("prefix");
            String start = prefix == null
                    ? options.get("scheme") + "://" + host(state)
                    : prefix.equals("/") ? "" : template.apply(prefix);
            location = start + (options.containsKey("drop-query") ? "%{path}" : "%{target}");
            if (options.containsKey("append-slash")) {
                model.out().differs(rule.line(), "the slash is always appended, and the query is dropped");
                location = start + "%{path}/";
            }
        } else {
            location = template.apply(location);
        }
        if (location.contains(FormatText.HOST_HEADER)) {
            model.out().differs(rule.line(), "the new URL leaves out the port of the request's Host");
            location = location.replace(FormatText.HOST_HEADER, "%{host}");
        }
        cookie(state, options.get("set-cookie"), "; path=/;");
        cookie(state, options.get("clear-cookie"), "; path=/; Max-Age=0;");
        if (location.matches("https?://%\\{host}%\\{target}")) {
            return Mapping.of(
                    "redirect",
                    Mapping.of("scheme", location.replaceFirst(":.*", "")).putAll(redirect));
        }
        location = Words.expandable(location);
        try {
            UrlParts.location().parse().value(location.replaceAll("\\$\\{[^}]*}", "x"));
        } catch (Refused e) {
            throw new Untranslatable("the location must be a URL or start with /, with no variable in its host");
        }
        return Mapping.of("redirect", Mapping.of("location", location).putAll(redirect));
    }

    private static String host(RuleState state) {
        List<String> set = state.headers.of("Host").values();
        return set.isEmpty() ? FormatText.HOST_HEADER : set.get(0).replace('$', HaproxyLexer.UNSET);
    }

    private static void cookie(RuleState state, @Nullable String cookie, String attributes) {
        if (cookie != null) {
            String value = Words.expandable(Words.literal(cookie + attributes));
            state.responseEdits.add(
                    new RuleState.ResponseEdits(List.of(), HeaderChanges.NONE.add("Set-Cookie", value), false));
        }
    }
}
