package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.traffic.wire.HeaderName;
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

    private static final int MAX_VALUE = 8192;
    private static final String ONE_VALUE = "(?i)host|(content-)?location|origin|referer";
    private static final Pattern OLD_DELETION = Pattern.compile("\\^([\\w-]+)(:? ?)(?:\\.\\*\\$?)?(:.*)?");

    /** The expression of a reqrep or rsprep for one header: parentheses, the name, and the part for the value. */
    private static final Pattern OLD_REPLACEMENT =
            Pattern.compile("\\^?(\\(?)\\^?([\\w-]+)(\\)?):(\\)?)(?:(?: |\\\\s)[*+?]?)?(.*)");

    private static final Pattern REGSUB =
            Pattern.compile("%\\[(?:re[qs]\\.)?f?hdr\\(([\\w-]+)\\),regsub\\(([^,'\"()]+),([\\w./:-]*),?\\)]");

    private final ProxyRule rule;
    private final FormatText format;
    private final Translation out;

    HeaderRules(ProxyRule rule, FormatText format, Translation out) {
        this.rule = rule;
        this.format = format;
        this.out = out;
    }

    static boolean handles(ProxyRule rule) {
        return rule.action()
                        .matches(
                                "(set|add|del|replace)-header|default header|replace-value|r(eq|sp)(add|i?del)|rspi?rep")
                || (rule.action().matches("reqi?rep")
                        && OLD_REPLACEMENT.matcher(rule.arg(0)).matches());
    }

    /** A response rule without its test of the header that it edits, where an edit alone has the same effect. */
    static ProxyRule withoutOwnTest(ProxyRule rule) {
        List<String> terms = rule.terms();
        for (String term : terms) {
            ProxyRule alone = rule.when(List.of(term));
            ProxyRule plain = withoutSoleTest(alone);
            if (!plain.equals(alone)) {
                return plain.when(
                        terms.stream().filter(other -> !other.equals(term)).toList());
            }
        }
        return withoutSoleTest(rule);
    }

    private static ProxyRule withoutSoleTest(ProxyRule rule) {
        String test = Words.lower(rule.soleTest()).replace(" shdr", " res.hdr").replace("res.fhdr", "res.hdr");
        String name = Pattern.quote("(" + Words.lower(rule.arg(0)) + ")");
        if (rule.action().matches("(set|add)-header")
                && test.matches("unless res.hdr" + name + " -m found|if res.hdr_cnt" + name
                        + " (eq )?0|unless res.hdr_cnt" + name + " (gt 0|ge 1)")) {
            return rule.unconditional("default header", rule.args());
        }
        // A cookie that has the attribute already means the same with it twice.
        String attribute = test.replaceFirst("^unless res.hdr\\(set-cookie\\)(,lower| -i)? -m sub (-i )?", "");
        boolean appends = attribute.matches("secure|httponly")
                && needsHeader(rule).equalsIgnoreCase("Set-Cookie")
                && rule.arg(rule.args().size() - 1).matches("(?i)\\\\1; ?" + attribute);
        return appends ? rule.unconditional(rule.action(), rule.args()) : rule;
    }

    /** The header that a rule changes only if it is there; otherwise "". */
    static String needsHeader(ProxyRule rule) {
        if (substitution(rule) != null) {
            return rule.arg(0);
        }
        Matcher old = OLD_REPLACEMENT.matcher(rule.arg(0));
        if (rule.action().matches("rspi?(rep|del)") && old.matches()) {
            return old.group(2);
        }
        return rule.action().matches("replace-(header|value)|del-header")
                        && !rule.args().contains("-m")
                ? rule.arg(0)
                : "";
    }

    /** The parts of a rule that sets a header of one value to a regsub of itself; null for other rules. */
    private static @Nullable Matcher substitution(ProxyRule rule) {
        Matcher regsub = REGSUB.matcher(rule.arg(1));
        return rule.action().equals("set-header")
                        && rule.arg(0).matches(ONE_VALUE)
                        && regsub.matches()
                        && regsub.group(1).equalsIgnoreCase(rule.arg(0))
                ? regsub
                : null;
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
        Matcher regsub = substitution(rule);
        if (regsub != null) {
            byPattern(state, statuses, rule.arg(0), regsub.group(2), regsub.group(3));
            return;
        }
        switch (rule.action()) {
            case "set-header" -> edit(state, statuses, rule.arg(0), true, format.template(rule.arg(1), state));
            case "add-header", "default header" ->
                edit(state, statuses, rule.arg(0), false, format.template(rule.arg(1), state));
            case "del-header" -> {
                String method = Objects.requireNonNullElse(rule.readAfter("-m"), "str");
                switch (method) {
                    case "str", "beg" ->
                        edit(state, statuses, rule.arg(0) + (method.equals("beg") ? "*" : ""), true, null);
                    case "end", "sub" ->
                        byPattern(
                                state,
                                statuses,
                                null,
                                Words.quoted(rule.arg(0)) + (method.equals("end") ? "$" : ""),
                                "");
                    case "reg" -> byPattern(state, statuses, null, rule.arg(0), "");
                    default -> throw Untranslatable.keyword("matching method", method);
                }
            }
            case "reqadd", "rspadd" -> {
                String[] parts = (rule.arg(0) + (rule.arg(0).contains(":") ? "" : ":")).split(":", 2);
                edit(state, statuses, parts[0], false, Words.literal(parts[1].strip()));
            }
            case "replace-header", "replace-value" ->
                replace(state, statuses, rule.arg(0), rule.arg(1), format.template(rule.arg(2), state));
            case "reqrep", "reqirep", "rsprep", "rspirep" -> replaceLine(state, statuses);
            default -> deleteLine(state, statuses);
        }
    }

    private void deleteLine(RuleState state, List<String> statuses) {
        Matcher name = OLD_DELETION.matcher(rule.arg(0));
        Matcher names = Pattern.compile("(\\^?[\\w-]*(?:\\([\\w|-]+\\))?)(:? ?)(?:\\.\\*\\$?)?")
                .matcher(rule.arg(0));
        if (name.matches() && (name.group(3) == null || name.group(3).matches(": ?(\\.\\*)?"))) {
            edit(state, statuses, name.group(1) + (name.group(2).isEmpty() ? "*" : ""), true, null);
        } else if (names.matches()) {
            byPattern(state, statuses, null, names.group(1) + (names.group(2).isEmpty() ? "" : "$"), "");
        } else {
            throw new Untranslatable("it tests more than the header's name; see remove-regex and replace");
        }
    }

    /** The name is left out of both the expression and the replacement, where a group may stand for it. */
    private void replaceLine(RuleState state, List<String> statuses) {
        Matcher line = OLD_REPLACEMENT.matcher(rule.arg(0));
        String name = line.matches() ? line.group(2) : "";
        String value = rule.arg(1);
        if (!name.isEmpty() && Words.lower(value).startsWith(Words.lower(name) + ":")) {
            value = value.substring(name.length() + 1).strip();
        } else if (!name.isEmpty() && !line.group(1).isEmpty() && value.startsWith("\\1")) {
            value = line.group(3).isEmpty() ? value : value.replaceFirst("^..:", "");
        } else {
            throw new Untranslatable("only the value of a named header can be replaced; see response-headers");
        }
        String regex = "^" + line.group(1) + line.group(3) + line.group(4) + line.group(5);
        replace(state, statuses, name, regex, Words.literal(value));
    }

    /** HAProxy replaces the whole value once the expression is found in it. */
    private void replace(RuleState state, List<String> statuses, String name, String regex, String template) {
        if (rule.action().equals("replace-value") && !name.matches(ONE_VALUE)) {
            throw new Untranslatable("a rule replaces in a whole line, not in each item; use replace-header");
        }
        if (!rule.isOnResponse()
                && name.equalsIgnoreCase("Host")
                && regex.matches("[\\^(]*(\\.[*+])?[$)]*")
                && !template.contains("\\")) {
            edit(state, statuses, name, true, template);
            return;
        }
        if (EditableHeaders.isFixed(AclTranslator.headerName(name))
                || (!rule.isOnResponse() && !HeaderName.of(name).kind().isFromClient())) {
            throw new Untranslatable("Millrace writes this header itself; set or remove it");
        }
        if (!template.matches("[ -~]{0,500}")) {
            throw new Untranslatable("the replacement is long, not ASCII or has an unset variable; write it by hand");
        }
        String spanning = (rule.action().endsWith("irep") ? "(?i)" : "") + PathRewrite.spanning(regex);
        byPattern(state, statuses, name, spanning, PathRewrite.withGroups(template, regex));
    }

    private void byPattern(RuleState state, List<String> statuses, @Nullable String name, String regex, String to) {
        HeaderChanges.ByPattern edit = new HeaderChanges.ByPattern(name, Criterion.checkedRegex(regex), to);
        if (rule.isOnResponse()) {
            state.responseEdits.add(new RuleState.ResponseEdits(statuses, HeaderChanges.NONE.with(edit), false));
        } else if (edit.removes("upgrade") || edit.removes("connection")) {
            throw preventsUpgrades();
        } else {
            state.headers = state.headers.with(edit);
        }
    }

    private static Untranslatable preventsUpgrades() {
        return new Untranslatable("it prevents WebSockets; to keep that, deny requests with an Upgrade header");
    }

    private void edit(RuleState state, List<String> statuses, String name, boolean removes, @Nullable String template) {
        boolean hostOfRequest = !rule.isOnResponse() && name.equalsIgnoreCase("Host");
        if (!name.matches(template == null ? "[\\w.-]{1,64}\\*?" : "[\\w.-]{1,64}")
                || (hostOfRequest && (!removes || template == null))
                || (template != null && template.chars().anyMatch(character -> character < ' ' && character != '\t'))) {
            throw new Untranslatable("the header's name or value is not allowed here; correct or delete the rule");
        }
        if (EditableHeaders.isFixed(name)) {
            if (removes
                    && !rule.isOnResponse()
                    && name.matches("(?i)upgrade|connection")
                    && (template == null || !template.matches("(?i).*(upgrade|websocket|header.connection).*"))) {
                throw preventsUpgrades();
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
            out.alwaysDiffers(rule.line());
        }
        List<RuleState.ResponseEdits> edits = state.responseEdits;
        RuleState.ResponseEdits last = edits.isEmpty() ? null : edits.get(edits.size() - 1);
        // A second value needs a mapping of its own, so that it gets a line of its own.
        boolean ifMissing = rule.action().equals("default header");
        if (last != null
                && !ifMissing
                && !last.ifMissing()
                && last.statuses().equals(statuses)
                && (removes || last.changes().pending(name).values().isEmpty())) {
            edits.set(edits.size() - 1, new RuleState.ResponseEdits(statuses, change.apply(last.changes()), false));
        } else {
            edits.add(new RuleState.ResponseEdits(statuses, change.apply(HeaderChanges.NONE), ifMissing));
        }
    }
}
