package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Pcre;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An expression with a negative lookahead after literal text. RE2 needs two expressions for it. */
@NullMarked
record Lookahead(String before, String excluded, String rest) {

    private static final Pattern FORM =
            Pattern.compile("(\\^?" + Pcre.LITERAL + "*+)\\(\\?!((?:[^()]|\\([^()]*+\\))++)\\)(?![?*+{])(.*)");

    /** Null unless the expression has this form. */
    static @Nullable Lookahead of(String pcre) {
        Matcher form = FORM.matcher(pcre);
        return pcre.length() > 1024 || !form.matches() || Pcre.hasAlternatives(pcre)
                ? null
                : new Lookahead(form.group(1), form.group(2), form.group(3));
    }

    /** Empty groups stand in for those of the lookahead, so that the later ones keep their numbers. */
    String wanted() {
        var compiled = Pcre.compile(excluded);
        return before + "()".repeat(compiled == null ? 0 : compiled.groupCount()) + rest;
    }

    String unwanted() {
        return before + (excluded.contains("|") ? "(?:" + excluded + ")" : excluded);
    }
}
