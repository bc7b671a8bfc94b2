package io.millrace.proxy.feature.importer.nginx;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.config.route.PathRegexes;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a text must be: one of some values, a text with a prefix, or a match of a regular expression. */
@NullMarked
final class TextPattern {

    enum Kind {
        EQUALS,
        PREFIX,
        /** Host names, of which those that start with "*." stand for their subdomains. */
        NAMES,
        REGEX
    }

    static final TextPattern NOT_EMPTY = Objects.requireNonNull(regex(".", false));

    /** What {@code if ($variable)} accepts: neither "" nor "0". */
    static final TextPattern TRUE = Objects.requireNonNull(regex("^[^0]|..", false));

    private final Kind kind;
    private final List<String> values;
    private final boolean ignoreCase;
    private final @Nullable Pattern compiled;
    private final String head;
    private final List<String> suffixes;
    private final boolean ignoresRest;
    private final @Nullable TextPattern exception;
    private @Nullable String sampleDirectory;
    private @Nullable List<String> samples;

    private TextPattern(Kind kind, List<String> values, boolean ignoreCase, @Nullable Pattern compiled) {
        this(kind, values, ignoreCase, compiled, null);
    }

    private TextPattern(
            Kind kind,
            List<String> values,
            boolean ignoreCase,
            @Nullable Pattern compiled,
            @Nullable TextPattern exception) {
        this.exception = exception;
        this.kind = kind;
        this.values = values;
        this.ignoreCase = ignoreCase;
        this.compiled = compiled;
        this.head = kind == Kind.PREFIX ? value() : kind == Kind.REGEX ? Pcre.head(value()) : "";
        this.suffixes = kind == Kind.REGEX ? Pcre.suffixes(value()) : List.of();
        this.ignoresRest = kind == Kind.PREFIX || (kind == Kind.REGEX && Pcre.ignoresRest(value()));
    }

    static TextPattern equalTo(String value) {
        return oneOf(List.of(value), false);
    }

    static TextPattern oneOf(List<String> values, boolean ignoreCase) {
        return new TextPattern(Kind.EQUALS, values, ignoreCase, null);
    }

    static TextPattern prefix(String prefix) {
        return new TextPattern(Kind.PREFIX, List.of(prefix), false, null);
    }

    static TextPattern names(List<String> names) {
        boolean wildcards = names.stream().anyMatch(name -> name.startsWith("*."));
        return new TextPattern(wildcards ? Kind.NAMES : Kind.EQUALS, names, false, null);
    }

    /** Null if the expression has no equivalent in RE2. */
    static @Nullable TextPattern regex(String pcre, boolean ignoreCase) {
        String regex = Pcre.convert(pcre.isEmpty() ? "^" : pcre, ignoreCase);
        return regex == null ? null : new TextPattern(Kind.REGEX, List.of(regex), false, Pcre.compile(regex));
    }

    /** Like {@link #regex}, but an anchored negative lookahead becomes the {@link #exception}. */
    static @Nullable TextPattern withLookahead(String pcre, boolean ignoreCase) {
        Lookahead form = pcre.startsWith("^") ? Lookahead.of(pcre) : null;
        if (form == null) {
            return regex(pcre, ignoreCase);
        }
        TextPattern wanted = regex(form.wanted(), ignoreCase);
        TextPattern unwanted = regex(form.unwanted(), ignoreCase);
        return wanted == null || unwanted == null
                ? null
                : new TextPattern(Kind.REGEX, wanted.values, false, wanted.compiled, unwanted);
    }

    /** What the text must not match. The other methods ignore it, and {@link TextTests} tests it first. */
    @Nullable
    TextPattern exception() {
        return exception;
    }

    Kind kind() {
        return kind;
    }

    List<String> values() {
        return values;
    }

    String value() {
        return values.get(0);
    }

    boolean ignoreCase() {
        return ignoreCase;
    }

    @Nullable
    Pattern compiled() {
        return compiled;
    }

    /** The text that all matches of a prefix or an expression start with. */
    String head() {
        return head;
    }

    /** The directory of one path that is accepted, as far as the pattern spells one. */
    String sampleDirectory() {
        if (sampleDirectory == null) {
            String path = compiled == null
                    ? value()
                    : PathRegexes.examples(compiled).stream().findFirst().orElse(head);
            sampleDirectory = path.substring(0, path.lastIndexOf('/') + 1);
        }
        return sampleDirectory;
    }

    /** Accepted paths, from each alternative. */
    List<String> samples() {
        if (samples == null) {
            samples = compiled == null ? values : PathRegexes.samples(compiled);
        }
        return samples;
    }

    List<String> suffixes() {
        return suffixes;
    }

    /** Whether {@link #values} lists every text that is accepted. */
    boolean isFinite() {
        return kind == Kind.EQUALS && !ignoreCase;
    }

    /** A prefix in place of an expression that is no more than that. */
    TextPattern simplified() {
        boolean isPrefix =
                kind == Kind.REGEX && !head.isEmpty() && Pcre.tail(value()).matches("(?:\\.\\*|\\(\\.\\*\\))\\$?|");
        return isPrefix ? prefix(head) : this;
    }

    boolean accepts(String text) {
        return switch (kind) {
            case EQUALS -> ignoreCase ? values.stream().anyMatch(text::equalsIgnoreCase) : values.contains(text);
            case PREFIX -> text.startsWith(head);
            case NAMES ->
                values.stream()
                        .anyMatch(name -> name.startsWith("*.") ? text.endsWith(name.substring(1)) : name.equals(text));
            case REGEX -> Objects.requireNonNull(compiled).matcher(text).find();
        };
    }

    /** Whether every text that starts like this is accepted. */
    boolean acceptsAllFrom(String start) {
        return ignoresRest && accepts(start);
    }

    /** Whether no text with this start and this end is accepted. */
    boolean rejectsAll(String start, String end) {
        if (kind == Kind.EQUALS) {
            return values.stream()
                    .noneMatch(value -> value.regionMatches(ignoreCase, 0, start, 0, start.length())
                            && value.regionMatches(ignoreCase, value.length() - end.length(), end, 0, end.length()));
        }
        String lowerEnd = end.toLowerCase(Locale.ROOT);
        return (!head.startsWith(start) && !start.startsWith(head))
                || (!suffixes.isEmpty()
                        && suffixes.stream()
                                .map(suffix -> suffix.toLowerCase(Locale.ROOT))
                                .noneMatch(suffix -> suffix.endsWith(lowerEnd) || lowerEnd.endsWith(suffix)));
    }

    /** Whether the other provably accepts all that this one does. */
    boolean implies(TextPattern other) {
        if (isFinite() || (kind == Kind.NAMES && other.kind == Kind.NAMES)) {
            return values.stream().allMatch(other::accepts);
        }
        return equals(other)
                || (kind == Kind.REGEX
                        && other.kind == Kind.REGEX
                        && other.value().equals(value() + "(.*)"))
                || other.acceptsAllFrom(head);
    }

    /** Whether provably no text is accepted by both. */
    boolean excludes(TextPattern other) {
        if (isFinite() || other.isFinite()) {
            return isFinite() ? values.stream().noneMatch(other::accepts) : other.excludes(this);
        }
        if (kind == Kind.NAMES && other.kind == Kind.NAMES) {
            return values.stream().noneMatch(other::accepts)
                    && other.values.stream().noneMatch(this::accepts);
        }
        return rejectsAll(other.head, "")
                || other.rejectsAll(head, "")
                || (!suffixes.isEmpty() && suffixes.stream().allMatch(suffix -> other.rejectsAll("", suffix)));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TextPattern it
                && kind == it.kind
                && ignoreCase == it.ignoreCase
                && values.equals(it.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }
}
