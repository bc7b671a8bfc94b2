package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.UrlParts;
import io.millrace.proxy.feature.importer.core.Directive;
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
    private static final Pattern ERROR_FILE =
            Pattern.compile("(?s)HTTP/1\\.[01] ([2-5][0-9]{2})[^\n]*\n(.*?\n)??\n(.*)");

    private final HaproxyModel model;

    LocalResponses(HaproxyModel model) {
        this.model = model;
    }

    static Mapping status(int status) {
        return Mapping.of("respond", Mapping.of("status", status));
    }

    /** An error, with the section's page for it unless that is one of those that come with HAProxy. */
    Mapping error(ProxySection section, int status) {
        Mapping action = status(status);
        for (Directive line : section.all("errorfile")) {
            if (line.arg(0).equals(String.valueOf(status)) && !line.arg(1).matches(".*/errors/[0-9]{3}\\.http")) {
                try {
                    action = fromErrorFile(line, line.arg(1));
                } catch (Untranslatable unreadable) {
                    // The line's own difference says that its page is not used.
                    action = status(status);
                }
            }
        }
        return action;
    }

    private Mapping fromErrorFile(Directive line, String name) {
        Matcher file = ERROR_FILE.matcher(text(line, name));
        if (!file.matches()) {
            throw new Untranslatable("its file is not an HTTP response; write the response under respond");
        }
        Mapping respond = Mapping.of("status", Integer.parseInt(file.group(1)));
        for (String header :
                Objects.requireNonNullElse(file.group(2), "").lines().toList()) {
            String[] parts = (header + ":").split(":", 2);
            header(
                    respond,
                    parts[0],
                    Words.literal(parts[1].replaceFirst(":$", "").strip()));
        }
        return Mapping.of("respond", respond.put("body", Words.literal(file.group(3))));
    }

    private String text(Directive line, String name) {
        String text = model.text(line, name);
        if (text == null || text.length() > MAX_BODY / 2 || text.contains("\ufffd")) {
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
                    return fromErrorFile(rule.line(), value);
                }
                default -> throw Untranslatable.keyword("option", rule.arg(i));
            }
        }
        if (status < 200 || status > 599 || String.valueOf(respond.get("body")).indexOf(HaproxyLexer.UNSET) >= 0) {
            throw new Untranslatable("respond needs a status of 200..599 and a body without env(); correct it");
        }
        boolean bare = respond.entries().size() == 1 && !rule.action().equals("return");
        return bare ? error(rule.section(), status) : Mapping.of("respond", respond.put("status", status));
    }

    private static void header(Mapping respond, String name, String value) {
        if (name.equalsIgnoreCase("Content-Type")) {
            respond.put("content-type", value);
        } else if (!name.matches("(?i)connection|content-length|transfer-encoding|keep-alive")) {
            Mapping headers = respond.child("headers");
            Object earlier = headers.get(AclTranslator.headerName(name));
            headers.put(name, (earlier == null ? "" : earlier + ", ") + Words.expandable(value));
        }
    }

    static Mapping challenge(ProxyRule rule) {
        String realm = Objects.requireNonNullElse(
                Words.after(rule.args(), "realm"), rule.section().name());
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
        int status = Words.number(options.getOrDefault("code", "302"));
        Mapping redirect = Mapping.of("status", status == 302 ? null : status);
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
                    new RuleState.ResponseEdits(List.of(), HeaderChanges.NONE.add("Set-Cookie", value)));
        }
    }
}
