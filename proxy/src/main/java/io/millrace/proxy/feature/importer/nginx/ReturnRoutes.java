package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import io.millrace.proxy.feature.importer.nginx.NginxText.Literal;
import io.millrace.proxy.feature.importer.nginx.NginxText.Part;
import io.millrace.proxy.feature.importer.nginx.NginxText.Variable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the actions {@code respond} and {@code redirect}. */
@NullMarked
final class ReturnRoutes {

    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
    private static final String URL_FORM = "(?:(?:[a-z][a-z0-9+.-]*:)?//" + "(?:" + BackendHeaders.HOST_FORM
            + ")|\\$\\{\\w+})(?:(?:[/#]|\\$[1-9]|%\\{(?:path|target)}).*)?"
            + "|(?:/(?!/)|\\$[1-9]|%\\{(?:path|target)}).*";
    private static final String URL_CHARACTERS = "._~!$&'()*+,;=:@/-?#%[]{}|^";

    private ReturnRoutes() {}

    /** The argument with the URL or the body. */
    static String argument(FlowEnding end) {
        return end.directive()
                .arg(RewriteScript.isAbsoluteUrl(end.directive().arg(0)) && end.kind() == Kind.RETURN ? 0 : 1);
    }

    static boolean write(RouteDraft draft) {
        FlowEnding end = draft.end();
        if (end.kind() == Kind.ADD_SLASH) {
            return redirect(
                    draft, new NginxUri(NginxText.of(ServerLocations.name(draft.scope())), NginxText.EMPTY, true));
        }
        NginxText text =
                end.kind() == Kind.RETURN || end.kind() == Kind.REDIRECT ? draft.text(argument(end)) : NginxText.EMPTY;
        if (REDIRECTS.contains(end.status())) {
            return redirect(draft, end.kind() == Kind.REDIRECT ? NginxUri.ofRewrite(text) : NginxUri.of(text));
        }
        String body =
                Set.of(204, 205, 304).contains(end.status()) ? "" : NginxVariables.template(draft.flow(), text, false);
        if (body == null) {
            return draft.refuse(
                    end.directive(), "Millrace lacks a variable of the body; write the route's respond by hand");
        }
        if (end.status() == 444) {
            draft.differs(end.directive(), "Millrace responds with the status 444 instead of closing the connection");
        }
        boolean isTyped = !body.isEmpty() || (end.status() < 300 && end.status() != 204);
        String type = draft.scope().value("default_type", "text/plain");
        draft.route()
                .child("respond")
                .put("status", end.status())
                .put("body", body.isEmpty() ? null : body)
                .put("content-type", isTyped && type.matches("[!-~]+/[ -~]+") ? type : null);
        if (isTyped) {
            draft.alwaysDiffers(end.directive());
        }
        return true;
    }

    private static boolean redirect(RouteDraft draft, NginxUri target) {
        Directive directive = draft.end().directive();
        boolean hasGroups = Stream.concat(target.path().parts().stream(), target.query().parts().stream())
                .anyMatch(part -> NginxUri.reference(part) != null && !isClientPath(draft, part));
        String path = url(draft, withoutOwnOrigin(draft, target.path()), hasGroups);
        String query = url(draft, target.query(), hasGroups);
        if (path != null
                && path.matches("\\w[\\w./-]*")
                && ServerLocations.modifier(draft.scope()) == ServerLocations.Modifier.EXACT) {
            path = NginxText.encode(ServerLocations.name(draft.scope()).replaceFirst("[^/]*$", "")) + path;
        }
        String regex = hasGroups ? target.regex() : null;
        if (path == null || query == null || (hasGroups && regex == null) || !path.matches(URL_FORM)) {
            return draft.refuse(
                    directive,
                    "a redirect needs a URL or path, with no variable in its host but $host; write it by hand");
        }
        String suffix = query.isEmpty() ? "%{query_suffix}" : "&%{query}";
        String location = path + (query.isEmpty() ? "" : "?" + query) + (target.keepsQuery() ? suffix : "");
        if (target.keepsQuery() && !query.isEmpty()) {
            draft.differs(directive, "the URL ends with & if the client sent no query");
        }
        if (hasGroups || !path.matches("[a-z]+:.*|\\$\\{.*")) {
            draft.alwaysDiffers(directive);
        }
        draft.route()
                .child("redirect")
                .put("status", draft.end().status())
                .put("regex", regex)
                .put("location", location.replace("%{path}%{query_suffix}", "%{target}"));
        return true;
    }

    /** A redirect to a path keeps the scheme and port that the client has used, which these URLs ask for. */
    private static NginxText withoutOwnOrigin(RouteDraft draft, NginxText url) {
        NginxText forwarded =
                NginxText.of(new Variable("http_x_forwarded_proto")).plus(NginxText.of("://"));
        NginxText withPort = NginxText.of(new Variable("http_host"));
        List<NginxText> origins =
                new ArrayList<>(List.of(forwarded.plus(withPort), forwarded.plus(NginxText.of(new Variable("host")))));
        if (draft.flow().server.secure() || argument(draft.end()).startsWith("$scheme")) {
            origins.add(NginxText.of(draft.flow().server.scheme() + "://").plus(withPort));
        }
        for (NginxText origin : origins) {
            if (Collections.indexOfSubList(url.parts(), origin.parts()) == 0
                    && !url.equals(origin)
                    && !url.equals(origin.plus(NginxText.PATH))) {
                NginxText path = new NginxText(
                        url.parts().subList(origin.parts().size(), url.parts().size()));
                return path.start().startsWith(":") ? url : path;
            }
        }
        return url;
    }

    /** Whether the part is the path of $request_uri, which has no decoded form. */
    private static boolean isClientPath(RouteDraft draft, Part part) {
        return NginxText.of(part).equals(NginxText.PATH)
                && draft.text(argument(draft.end())).parts().containsAll(NginxUri.REQUEST_URI.parts());
    }

    private static @Nullable String url(RouteDraft draft, NginxText text, boolean hasGroups) {
        return text.render(part -> {
            NginxText one = NginxText.of(part);
            if (one.variable().equals("http_host")) {
                draft.differs(draft.end().directive(), "the redirect has the client's host without its port");
                return "%{host}";
            }
            if (part instanceof Literal literal) {
                String encoded = NginxText.encode(literal.text(), URL_CHARACTERS);
                one = NginxText.of(hasGroups ? encoded.replaceAll("\\$(?!\\{)", "\\$\\$") : encoded);
            }
            String group = hasGroups ? NginxUri.reference(part) : null;
            return group != null
                    ? (group.length() == 2 ? group : null)
                    : NginxVariables.template(draft.flow(), one, false);
        });
    }
}
