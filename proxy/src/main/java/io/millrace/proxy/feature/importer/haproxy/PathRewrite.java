package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A change of the path, relative to the path that the client sent. */
@NullMarked
sealed interface PathRewrite {

    /** The same test on the path that the client sent. */
    Condition before(Criterion onResult);

    /** The keys of {@code rewrite} for a route with this match. */
    Mapping write(List<Criterion> match);

    /** Replaces a prefix that all the requests have. */
    record Prefix(String from, String to) implements PathRewrite {

        /** This change after an earlier one. */
        Prefix after(@Nullable PathRewrite earlier) {
            if (earlier == null) {
                return this;
            }
            if (!(earlier instanceof Prefix first)) {
                throw twice();
            }
            return from.startsWith(first.to)
                    ? new Prefix(first.from + from.substring(first.to.length()), to)
                    : new Prefix(first.from, to + first.to.substring(Math.min(from.length(), first.to.length())));
        }

        @Override
        public Condition before(Criterion onResult) {
            boolean isPrefix = onResult.comparison() == Comparison.PREFIX;
            if (isPrefix && onResult.accepts(to)) {
                return Condition.TRUE;
            }
            if (!isPrefix && onResult.comparison() != Comparison.EQUALS) {
                throw changed();
            }
            return Condition.of(onResult.with(onResult.values().stream()
                    .filter(value -> value.regionMatches(onResult.ignoreCase(), 0, to, 0, to.length()))
                    .map(value -> from + value.substring(to.length()))
                    .filter(value -> !value.isEmpty())
                    .toList()));
        }

        @Override
        public Mapping write(List<Criterion> match) {
            if (from.equals(to)) {
                return new Mapping();
            }
            List<Criterion> onPath = match.stream()
                    .filter(criterion -> criterion.subject() == Subject.PATH && !criterion.negated())
                    .toList();
            return to.startsWith("/") && onPath.equals(List.of(startsWith(from)))
                    ? Mapping.of("prefix", to)
                    : Mapping.of("regex", "^" + Words.quoted(from) + "(.*)").put("to", to.replace("$", "$$") + "$1");
        }
    }

    /** Replaces the whole path by a constant. */
    record Whole(String path) implements PathRewrite {
        @Override
        public Condition before(Criterion onResult) {
            return Condition.of(onResult.accepts(path));
        }

        @Override
        public Mapping write(List<Criterion> match) {
            return Mapping.of("regex", "^.*").put("to", path.replace("$", "$$"));
        }
    }

    /** Replaces the whole path if it matches an expression that spans it. */
    record Expression(String regex, String to) implements PathRewrite {
        @Override
        public Condition before(Criterion onResult) {
            throw changed();
        }

        @Override
        public Mapping write(List<Criterion> match) {
            return Mapping.of("regex", regex).put("to", to);
        }
    }

    /**
     * The change that replace-path makes: the replacement stands for the whole path, not only for the match.
     *
     * @param known what the requests are known to meet
     */
    static PathRewrite replacing(String regex, String replacement, List<Criterion> known) {
        Criterion.checkedRegex(regex);
        Matcher simple = Pattern.compile("(\\^?)(/(?:[\\w/~-]|\\\\[./-])*)\\(\\.\\*\\)\\$?")
                .matcher(regex);
        if (simple.matches() && replacement.matches("/[\\w./~-]*\\\\1")) {
            String from = simple.group(2).replace("\\", "");
            if (!simple.group(1).isEmpty() || RequestSet.entails(known, List.of(startsWith(from)))) {
                return new Prefix(from, replacement.substring(0, replacement.length() - 2));
            }
        }
        return new Expression(spanning(regex), checkedPath(withGroups(replacement, regex)));
    }

    /** An expression with the same groups that matches all of a text in which {@code regex} is found. */
    static String spanning(String regex) {
        String inner = regex.contains("|") ? "(?:" + regex + ")" : regex;
        return Criterion.checkedRegex((inner.startsWith("^") ? "" : "^.*?")
                + inner
                + (!regex.contains("|") && inner.matches(".*(?<!\\\\)(\\$|\\.\\*\\)?)") ? "" : ".*"));
    }

    /** A replacement with Millrace's references to groups. One that the expression lacks is empty. */
    static String withGroups(String replacement, String regex) {
        if (replacement.contains("\\0") && !regex.matches("[\\^(]*\\.[*+][$)]*")) {
            throw new Untranslatable("\\0 has no equivalent here; put the expression into a group and use \\1");
        }
        int groups =
                com.google.re2j.Pattern.compile(Criterion.checkedRegex(regex)).groupCount();
        return Pattern.compile("\\\\([0-9])")
                .matcher(replacement.replace("$", "$$"))
                .replaceAll(group -> Integer.parseInt(group.group(1)) > groups ? "" : "\\$$1");
    }

    static String checkedPath(String path) {
        if (!path.matches("[/$][\\w.~!$&'()*+,;=:@/?%-]*") || path.matches(".*(%(?!\\p{XDigit}{2})|/\\.\\.?(/|$)).*")) {
            throw new Untranslatable("the new path is computed or is not a plain path; write a rewrite by hand");
        }
        return path;
    }

    static Criterion startsWith(String prefix) {
        return Criterion.of(Subject.PATH, "", Comparison.PREFIX, List.of(prefix));
    }

    static Untranslatable twice() {
        return new Untranslatable("an earlier rule changes the path too; combine them into one rewrite");
    }

    static Untranslatable changed() {
        return new Untranslatable("it needs a path that an earlier rule changed; write it for the client's path");
    }
}
