package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the rules that change the path. */
@NullMarked
final class PathRules {

    static final String ACTIONS = "set-pathq?|set-uri|replace-(path|pathq|uri)|reqi?rep";

    /** The usual reqrep: a group for the method, a space, and then the path. */
    private static final Pattern REQUEST_LINE = Pattern.compile("\\^?\\(\\[\\^ :?][*+]\\) (/.*)");

    private static final Pattern REGSUB = Pattern.compile(
            "%\\[(?:path|pathq|url),regsub\\((['\"]?)([^,]*)\\1,(['\"]?)([\\w./~-]*)\\3(?:,(g?)(i?))?\\)]");

    private PathRules() {}

    /** The change that a rule makes; null if it can never apply. */
    static @Nullable PathRewrite read(ProxyRule rule, List<Criterion> known, Translation out) {
        String first = rule.arg(0);
        if (rule.action().startsWith("set-")) {
            boolean withQuery = !rule.action().equals("set-path");
            if (withQuery
                    ? !first.matches("[\\w./~-]*%\\[(url|pathq)(,regsub\\(['\"]?\\^[\\w/?-]*['\"]?,[^,]*,?g?\\))?]")
                    : first.matches(".*%\\[(url|pathq).*")) {
                throw keepsQuery();
            }
            return set(first);
        }
        String replacement = rule.arg(1);
        if (rule.action().startsWith("req")) {
            // The method's group may also hold the space and the slash after it.
            Matcher wide = Pattern.compile("(\\^?\\(\\[[^]]*][*+])( /?)\\)(.*)").matcher(first);
            if (wide.matches() && replacement.startsWith("\\1")) {
                first = wide.group(1) + ")" + wide.group(2) + wide.group(3);
                replacement = "\\1" + wide.group(2) + replacement.substring(2);
            }
            Matcher line = REQUEST_LINE.matcher(first);
            if (!line.matches() || !replacement.startsWith("\\1 ") || !first.matches(".*\\(/?\\.\\*\\)\\$?")) {
                throw new Untranslatable("only the path can be edited by pattern; see rewrite and request-headers");
            }
            first = "^" + line.group(1);
            replacement = Pattern.compile("\\\\([2-9])")
                    .matcher(replacement.substring(3).strip())
                    .replaceAll(group -> "\\\\" + (Integer.parseInt(group.group(1)) - 1));
        } else if (first.replaceAll("\\[[^]]*]", "").matches("[^|]* (?![*?{])[^|)]*(\\([^|]*)?")) {
            // Left over from a reqrep: no path has a space.
            return null;
        }
        if (!rule.action().equals("replace-path")) {
            // The query passes unchanged only in a final group that the replacement ends with.
            int groups = com.google.re2j.Pattern.compile(Criterion.checkedRegex(first))
                    .groupCount();
            if (!first.matches(".*\\.[*+]\\)\\??\\$?")
                    || first.matches(".*(\\\\\\?|\\[\\?|[=&]).*")
                    || !replacement.endsWith("\\" + groups)) {
                throw keepsQuery();
            }
            out.differs(rule.line(), "only the path is compared and changed; the query is kept");
        }
        return PathRewrite.replacing(first, replacement, known);
    }

    private static Untranslatable keepsQuery() {
        return new Untranslatable("it can test or remove the query, which rewrite keeps; use set-path or replace-path");
    }

    private static PathRewrite set(String format) {
        Matcher regsub = REGSUB.matcher(format);
        if (regsub.matches()) {
            String regex = ("i".equals(regsub.group(6)) ? "(?i)" : "") + regsub.group(2);
            if (regex.matches("\\^[^(|]*")) {
                return PathRewrite.replacing(regex + "(.*)", regsub.group(4) + "\\1", List.of());
            }
            if (!"g".equals(regsub.group(5)) || regex.startsWith("^")) {
                return new PathRewrite.Expression(
                        Criterion.checkedRegex("^(.*?)(?:" + regex + ")"),
                        PathRewrite.checkedPath("$1" + regsub.group(4)));
            }
        }
        if (format.matches(".*%\\[(path|pathq|url)]")) {
            String prefix = format.substring(0, format.lastIndexOf('%'));
            return new PathRewrite.Prefix("/", PathRewrite.checkedPath(prefix + "/"));
        }
        return new PathRewrite.Whole(PathRewrite.checkedPath(format));
    }
}
