package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An action with its condition. Older forms, such as {@code reqadd}, get the names of today's.
 *
 * @param ruleSet such as "http-request"; {@code allow} and {@code accept} end the rules of one set
 * @param condition the words from "if" or "unless" on
 * @param alsoAcl the words of an anonymous ACL that must hold too, or none
 */
@NullMarked
record ProxyRule(
        Directive line,
        ProxySection section,
        String ruleSet,
        String action,
        List<String> args,
        List<String> condition,
        List<String> alsoAcl) {

    private static final Pattern TERM = Pattern.compile("(?:! ?)*+(?:\\{ .*? }|\\S+)");
    private static final Pattern SOLE_ACL = Pattern.compile("(if|unless) (! ?)?(?:\\{ ([^{}]+) }|(\\S+))");

    static ProxyRule of(Directive line, ProxySection section) {
        List<String> words = line.args();
        int at = 0;
        while (at < words.size() && !words.get(at).matches("if|unless")) {
            at++;
        }
        int space = line.name().lastIndexOf(' ');
        String action = line.name().substring(space + 1);
        return new ProxyRule(
                line,
                section,
                space < 0 ? action : line.name().substring(0, space),
                action.equals("block") ? "deny" : action,
                words.subList(0, at),
                Words.from(words, at),
                List.of());
    }

    ProxyRule changed(String otherAction, List<String> otherArgs, List<String> acl) {
        return new ProxyRule(line, section, ruleSet, otherAction, otherArgs, condition, acl);
    }

    /** The argument after a keyword of the action. The condition may have the same word. */
    @Nullable
    String readAfter(String keyword) {
        int at = args.indexOf(keyword);
        return at < 0 || at + 1 == args.size() ? null : line.readAfter(keyword);
    }

    /** A condition of one ACL of one line, as "if WORDS" or "unless WORDS"; "" for any other. */
    String soleTest() {
        Matcher sole = SOLE_ACL.matcher(String.join(" ", condition));
        if (!sole.matches()
                || (sole.group(3) == null && section.acl(sole.group(4)).size() != 1)) {
            return "";
        }
        String words = sole.group(3) != null
                ? sole.group(3)
                : String.join(" ", Words.from(section.acl(sole.group(4)).get(0).args(), 1));
        return (sole.group(1).equals("if") == (sole.group(2) == null) ? "if " : "unless ") + words;
    }

    /** The ACLs of a condition that needs them all; none for any other condition, or if a word has a space. */
    List<String> terms() {
        boolean needsAll = condition.indexOf("if") == 0
                && condition.stream().noneMatch(word -> word.matches("(?is)or|\\|\\||.*\\s.*"));
        return TERM.matcher(needsAll ? String.join(" ", Words.from(condition, 1)) : "")
                .results()
                .map(MatchResult::group)
                .toList();
    }

    ProxyRule when(List<String> terms) {
        List<String> words = List.of(("if " + String.join(" ", terms)).split(" ", -1));
        return new ProxyRule(line, section, ruleSet, action, args, words, alsoAcl);
    }

    ProxyRule unconditional(String otherAction, List<String> otherArgs) {
        return new ProxyRule(line, section, ruleSet, otherAction, otherArgs, List.of(), List.of());
    }

    /** The arguments stand for the first ones of the line, which so count as read. */
    String arg(int index) {
        if (index >= args.size()) {
            return "";
        }
        line.arg(index);
        return args.get(index);
    }

    boolean isOnResponse() {
        return ruleSet.matches("http-response|http-after-response|rsp.*");
    }

    boolean denies() {
        return action.matches("deny|tarpit|reject|silent-drop|auth|return");
    }

    boolean allows() {
        return action.matches("allow|accept");
    }
}
