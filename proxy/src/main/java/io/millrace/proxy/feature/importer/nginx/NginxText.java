package io.millrace.proxy.feature.importer.nginx;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A value of nginx, as far as it is known without a request. Adjacent literals are joined. */
@NullMarked
record NginxText(List<Part> parts) {

    sealed interface Part {}

    record Literal(String text) implements Part {}

    /** A variable that depends on the request, by its name in lower case. */
    record Variable(String name) implements Part {}

    /** What follows a prefix in the path of the client's request. */
    record Rest(String prefix) implements Part {}

    /** A group of an expression that matches the path of the client's request. */
    record Group(String regex, int number) implements Part {}

    static final NginxText EMPTY = new NginxText(List.of());
    static final NginxText PATH = of(new Rest(""));
    static final NginxText UNKNOWN = of(new Variable("?"));

    private static final int MAX_PARTS = 32;
    private static final int MAX_LENGTH = 65_536;

    static NginxText of(Part part) {
        return new NginxText(List.of(part));
    }

    static NginxText of(String literal) {
        return literal.isEmpty() ? EMPTY : of(new Literal(literal));
    }

    NginxText plus(NginxText more) {
        List<Part> all = new ArrayList<>(parts);
        for (Part part : more.parts) {
            int last = all.size() - 1;
            if (part instanceof Literal next && last >= 0 && all.get(last) instanceof Literal before) {
                all.set(last, new Literal(before.text() + next.text()));
            } else if (part instanceof Rest rest
                    && last >= 0
                    && all.get(last) instanceof Literal before
                    && before.text().endsWith(rest.prefix())
                    && !before.text().endsWith(":/" + rest.prefix())) {
                // A prefix that is put back leaves the whole path.
                all.remove(last);
                all.addAll(of(before.text()
                                .substring(
                                        0,
                                        before.text().length() - rest.prefix().length()))
                        .parts);
                all.add(new Rest(""));
            } else {
                all.add(part);
            }
        }
        return all.size() > MAX_PARTS || end().length() + more.start().length() > MAX_LENGTH
                ? UNKNOWN
                : new NginxText(all);
    }

    /** The value, if it is the same for all requests. */
    @Nullable
    String constant() {
        return parts.size() == (start().isEmpty() ? 0 : 1) ? start() : null;
    }

    /** The literal text at the start. */
    String start() {
        return !parts.isEmpty() && parts.get(0) instanceof Literal literal ? literal.text() : "";
    }

    String end() {
        return !parts.isEmpty() && parts.get(parts.size() - 1) instanceof Literal literal ? literal.text() : "";
    }

    /** All after the {@link #start}. */
    List<Part> afterStart() {
        return parts.subList(start().isEmpty() ? 0 : 1, parts.size());
    }

    /** The name of the variable that is the whole text; otherwise "". */
    String variable() {
        return parts.size() == 1 && parts.get(0) instanceof Variable variable ? variable.name() : "";
    }

    /** The prefix that the {@link #start} replaces, if this is the client's path with another prefix. */
    @Nullable
    String replacedPrefix() {
        return afterStart().size() == 1 && afterStart().get(0) instanceof Rest rest ? rest.prefix() : null;
    }

    /** The text after a prefix that it is known to have; unknown if the prefix reaches into a variable. */
    NginxText after(String prefix) {
        if (start().length() >= prefix.length()) {
            return of(start().substring(prefix.length())).plus(new NginxText(afterStart()));
        }
        String replaced = replacedPrefix();
        PathTail tail = replaced == null ? PathTail.of(this) : null;
        if (tail != null) {
            return tail.after(prefix);
        }
        return replaced == null ? UNKNOWN : of(new Rest(replaced + prefix.substring(start().length())));
    }

    /** The text without this end; null if it does not end so. */
    @Nullable
    NginxText without(NginxText end) {
        String literal = end.constant();
        if (literal != null) {
            return literal.isEmpty() || !end().endsWith(literal)
                    ? null
                    : new NginxText(parts.subList(0, parts.size() - 1))
                            .plus(of(end().substring(0, end().length() - literal.length())));
        }
        int keep = parts.size() - end.parts.size();
        return keep >= 0 && parts.subList(keep, parts.size()).equals(end.parts)
                ? new NginxText(parts.subList(0, keep))
                : null;
    }

    /** The parts before and after the first literal occurrence of a character; only the text itself without one. */
    List<NginxText> cut(char separator) {
        for (int i = 0; i < parts.size(); i++) {
            if (parts.get(i) instanceof Literal literal && literal.text().indexOf(separator) >= 0) {
                int at = literal.text().indexOf(separator);
                return List.of(
                        new NginxText(parts.subList(0, i))
                                .plus(of(literal.text().substring(0, at))),
                        of(literal.text().substring(at + 1)).plus(new NginxText(parts.subList(i + 1, parts.size()))));
            }
        }
        return List.of(this);
    }

    /** The texts of all parts, joined; null if one has none. */
    @Nullable
    String render(Function<Part, @Nullable String> writer) {
        StringBuilder text = new StringBuilder();
        for (Part part : parts) {
            String written = writer.apply(part);
            if (written == null) {
                return null;
            }
            text.append(written);
        }
        return text.toString();
    }

    /** Percent-encodes a decoded path. */
    static String encode(String path) {
        return encode(path, "._~!$&'()*+,;=:@/-");
    }

    /** Percent-encodes all but letters, digits and the given characters. */
    static String encode(String text, String kept) {
        StringBuilder encoded = new StringBuilder();
        for (byte octet : text.getBytes(StandardCharsets.UTF_8)) {
            boolean isKept = octet > 0 && (Character.isLetterOrDigit(octet) || kept.indexOf(octet) >= 0);
            encoded.append(isKept ? String.valueOf((char) octet) : String.format("%%%02X", octet));
        }
        return encoded.toString();
    }
}
