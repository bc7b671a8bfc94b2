package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.NginxText.Group;
import io.millrace.proxy.feature.importer.nginx.NginxText.Literal;
import io.millrace.proxy.feature.importer.nginx.NginxText.Part;
import io.millrace.proxy.feature.importer.nginx.NginxText.Rest;
import io.millrace.proxy.feature.importer.nginx.NginxText.Variable;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A path or URL with its query.
 *
 * @param keepsQuery whether the client's query follows {@code query}
 */
@NullMarked
record NginxUri(NginxText path, NginxText query, boolean keepsQuery) {

    static final NginxText REQUEST_URI = NginxText.of(new Variable("request_uri"));

    private static final NginxText ARGS = NginxText.of(new Variable("args"));
    private static final NginxText IS_ARGS = NginxText.of(new Variable("is_args"));

    static final NginxText QUERY = IS_ARGS.plus(ARGS);

    /** A text that has the client's query only where it names it. */
    static NginxUri of(NginxText text) {
        NginxText bare = Objects.requireNonNullElse(text.without(ARGS), text);
        boolean keepsQuery = !bare.equals(text);
        for (NginxText separator : List.of(IS_ARGS, NginxText.of("&"))) {
            bare = keepsQuery ? Objects.requireNonNullElse(bare.without(separator), bare) : bare;
        }
        NginxText beforeUri = bare.without(REQUEST_URI);
        List<NginxText> parts = bare.cut('?');
        return beforeUri != null && parts.size() == 1
                ? new NginxUri(beforeUri.plus(NginxText.PATH), NginxText.EMPTY, true)
                : new NginxUri(parts.get(0), parts.size() > 1 ? parts.get(1) : NginxText.EMPTY, keepsQuery);
    }

    /** The replacement of a {@code rewrite}, which keeps the client's query unless it ends with a question mark. */
    static NginxUri ofRewrite(NginxText text) {
        NginxText bare = text.without(NginxText.of("?"));
        NginxUri target = of(bare == null ? text : bare);
        return bare == null ? new NginxUri(target.path, target.query, true) : target;
    }

    /** Makes this the target of a request that nginx has rewritten or redirected internally. */
    void applyTo(RequestFlow flow, Directive cause) {
        NginxText earlier = keepsQuery ? flow.bindings.query() : NginxText.EMPTY;
        boolean both = !query.parts().isEmpty() && !earlier.parts().isEmpty();
        flow.setPath(path, query.plus(NginxText.of(both ? "&" : "")).plus(earlier));
        flow.isInternal = true;
        if (!keepsQuery) {
            flow.dropsQuery = cause;
        }
    }

    /** The keys of {@code rewrite} that turn the client's path into this; null if there are none. */
    @Nullable
    Mapping toRewrite(MatchedRequests requests) {
        String prefix = query.parts().isEmpty() ? toPrefix(requests) : null;
        if (prefix != null) {
            return Mapping.of("prefix", prefix);
        }
        return toRegexRewrite();
    }

    /** The same without {@code prefix}, which a script's SCRIPT_NAME would not show. */
    @Nullable
    Mapping toRegexRewrite() {
        String replaced = path.replacedPrefix();
        String regex = regex();
        String to = replacement(path, "._~!&'()*+,;=:@/-");
        String toQuery = replacement(query, "._~!&'()*+,;=:@/-?%[]");
        if (regex == null || to == null || toQuery == null || to.isEmpty() || (to + "/").matches(".*/\\.\\.?/.*")) {
            return null;
        }
        return replaced != null && toQuery.isEmpty() && !path.start().isEmpty()
                ? Mapping.of("regex", "^" + Pcre.quote(replaced))
                        .put("to", to.substring(0, to.length() - "$1".length()))
                : Mapping.of("regex", regex).put("to", to + (toQuery.isEmpty() ? "" : "?" + toQuery));
    }

    /** The value of {@code rewrite.prefix} that results in this path; null if there is none. */
    private @Nullable String toPrefix(MatchedRequests requests) {
        String matched = requests.replacedPrefix();
        if (matched == null) {
            return null;
        }
        boolean isOnePath =
                requests.patterns(RequestCheck.Subject.PATH).stream().anyMatch(TextPattern::isFinite);
        String from = matched.isEmpty() ? "/" : matched;
        String replaced = path.replacedPrefix();
        String prefix = replaced != null && from.startsWith(replaced)
                ? path.start() + from.substring(replaced.length())
                : isOnePath ? path.constant() : null;
        // Without a path in the match, the key replaces whole segments.
        return prefix == null
                        || !prefix.matches(matched.isEmpty() ? "/|/.*/" : "/.*")
                        || (prefix + "/").matches(".*(?:/\\.\\.?/|\\$\\{).*")
                ? null
                : NginxText.encode(prefix);
    }

    /** The one expression, for the whole path, that has the groups of this target; null if it needs several. */
    @Nullable
    String regex() {
        List<String> all = Stream.concat(path.parts().stream(), query.parts().stream())
                .map(part -> part instanceof Group group
                        ? Pcre.spanning(group.regex())
                        : part instanceof Rest rest ? "^" + Pcre.quote(rest.prefix()) + "(.*)" : "")
                .filter(regex -> !regex.isEmpty())
                .distinct()
                .toList();
        return all.isEmpty() ? "^.*" : all.size() == 1 && Pcre.compile(all.get(0)) != null ? all.get(0) : null;
    }

    /** The reference to a part in the replacement for {@link #regex}; null unless it is a group. */
    static @Nullable String reference(Part part) {
        int number = part instanceof Group group ? group.number() : part instanceof Rest ? 1 : 0;
        return number == 0 ? null : number < 10 ? "$" + number : "${" + number + "}";
    }

    private static @Nullable String replacement(NginxText text, String kept) {
        return text.render(part -> part instanceof Literal literal
                ? (EnvTemplates.occursIn(literal.text()) ? null : NginxText.encode(literal.text(), kept))
                : reference(part));
    }
}
