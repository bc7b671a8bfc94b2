package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies one rule that edits request or response headers. */
@NullMarked
final class HeaderRules {

    static final String ACTIONS = "(set|add|del|replace)-header|r(eq|sp)(add|i?del)";

    private static final int MAX_VALUE = 8192;
    private static final Pattern OLD_DELETION = Pattern.compile("\\^([\\w-]+)(:? ?)(?:\\.\\*\\$?)?(:.*)?");
    private static final Pattern COOKIE_FLAGS =
            Pattern.compile("(?i)\\\\1(; ?(secure|httponly|samesite=(strict|lax|none))){1,8};?");

    private final ProxyRule rule;
    private final FormatText format;
    private final Translation out;

    HeaderRules(ProxyRule rule, FormatText format, Translation out) {
        this.rule = rule;
        this.format = format;
        this.out = out;
    }

    /** Changes the state. {@code statuses} limits an edit of responses. */
    void apply(RuleState state, List<String> statuses) {
        if (rule.args().stream().anyMatch(word -> word.length() > MAX_VALUE)) {
            throw new Untranslatable("a value is longer than " + MAX_VALUE + " characters; shorten it");
        } else if (rule.action().matches("(set|add)-header") && rule.arg(1).matches("(t=)?%(Ts|\\[date).*")) {
            out.differs(rule.line(), "the time is not sent; %{time} has it in ISO 8601 form");
            edit(state, statuses, rule.arg(0), true, null);
            return;
        }
        switch (rule.action()) {
            case "set-header" -> edit(state, statuses, rule.arg(0), true, format.template(rule.arg(1), state));
            case "add-header" -> edit(state, statuses, rule.arg(0), false, format.template(rule.arg(1), state));
            case "del-header" -> {
                String method = Objects.requireNonNullElse(Words.after(rule.args(), "-m"), "str");
                if (!method.matches("str|beg")) {
                    throw Untranslatable.keyword("matching method", method);
                }
                edit(state, statuses, rule.arg(0) + (method.equals("beg") ? "*" : ""), true, null);
            }
            case "reqadd", "rspadd" -> {
                String[] parts = (rule.arg(0) + (rule.arg(0).contains(":") ? "" : ":")).split(":", 2);
                edit(state, statuses, parts[0], false, Words.literal(parts[1].strip()));
            }
            case "replace-header" -> replace(state, statuses);
            default -> {
                Matcher name = OLD_DELETION.matcher(rule.arg(0));
                if (!name.matches() || (name.group(3) != null && !name.group(3).matches(": ?(\\.\\*)?"))) {
                    throw new Untranslatable("headers are removed only by name or prefix; list them under remove");
                }
                edit(state, statuses, name.group(1) + (name.group(2).isEmpty() ? "*" : ""), true, null);
            }
        }
    }

    /** Knows two uses: flags for all cookies, and a constant Host. */
    private void replace(RuleState state, List<String> statuses) {
        boolean whole = rule.arg(1).matches("\\^?\\(?\\^?\\.[*+]\\$?\\)?\\$?");
        String value = rule.arg(2);
        if (whole && !rule.isOnResponse() && rule.arg(0).equalsIgnoreCase("Host") && !value.contains("\\")) {
            edit(state, statuses, "Host", true, format.template(value, state));
        } else if (whole
                && rule.isOnResponse()
                && statuses.isEmpty()
                && rule.arg(0).equalsIgnoreCase("Set-Cookie")
                && COOKIE_FLAGS.matcher(value).matches()) {
            Mapping flags = new Mapping().putAll(state.policies.child("response-cookies"));
            for (String flag : Words.from(List.of(Words.lower(value).split("; ?", -1)), 1)) {
                if (flag.startsWith("samesite=")) {
                    flags.put("same-site", flag.substring("samesite=".length()));
                } else if (!flag.isEmpty()) {
                    flags.put(flag.equals("secure") ? "secure" : "http-only", true);
                }
            }
            state.policies.put("response-cookies", flags);
        } else {
            throw new Untranslatable(
                    "headers cannot be edited by pattern; see set, rewrite.responses and response-cookies");
        }
    }

    private void edit(RuleState state, List<String> statuses, String name, boolean removes, @Nullable String template) {
        boolean hostOfRequest = !rule.isOnResponse() && name.equalsIgnoreCase("Host");
        if (!name.matches(template == null ? "[\\w.-]{1,64}\\*?" : "[\\w.-]{1,64}")
                || (hostOfRequest && (!removes || template == null))
                || (template != null && template.chars().anyMatch(character -> character < ' ' && character != '\t'))) {
            throw new Untranslatable("the header's name or value is not allowed here; correct or delete the rule");
        }
        try {
            EditableHeaders.nameOrPrefix(false).parse().value(name);
        } catch (Refused hopByHop) {
            if (removes
                    && !rule.isOnResponse()
                    && name.matches("(?i)upgrade|connection")
                    && (template == null || !template.matches("(?i).*(upgrade|websocket|header.connection).*"))) {
                throw new Untranslatable("it prevents WebSockets; to keep that, deny requests with an Upgrade header");
            }
            out.differs(rule.line(), "left out, because Millrace writes the framing and hop-by-hop headers itself");
            return;
        }
        String value = template == null ? null : Words.expandable(template);
        UnaryOperator<HeaderChanges> change = before -> {
            HeaderChanges cleared = removes ? before.remove(name) : before;
            return value == null ? cleared : cleared.add(name, value);
        };
        if (!rule.isOnResponse()) {
            state.headers = change.apply(state.headers);
            return;
        }
        if (!rule.ruleSet().equals("http-after-response")) {
            out.differs(rule.line(), "also applies to Millrace's own errors on the route, such as 503");
        }
        List<RuleState.ResponseEdits> edits = state.responseEdits;
        RuleState.ResponseEdits last = edits.isEmpty() ? null : edits.get(edits.size() - 1);
        // A second value needs a mapping of its own, so that it gets a line of its own.
        if (last != null
                && last.statuses().equals(statuses)
                && (removes || last.changes().of(name).values().isEmpty())) {
            edits.set(edits.size() - 1, new RuleState.ResponseEdits(statuses, change.apply(last.changes())));
        } else {
            edits.add(new RuleState.ResponseEdits(statuses, change.apply(HeaderChanges.NONE)));
        }
    }
}
