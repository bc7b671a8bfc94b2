package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.EditableHeaders;
import io.millrace.proxy.feature.kubernetes.ingress.HeaderEdit.Kind;
import io.millrace.proxy.feature.kubernetes.ingress.HeaderInheritance.Handler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The header edits of one path: those of its annotations, then those of its snippets. */
@NullMarked
final class PathHeaders {

    private final HostShare.Entry entry;
    private final Annotations annotations;
    private final List<HeaderEdit> edits = new ArrayList<>();
    private final Map<String, String> authHeaders = new TreeMap<>();
    private final Set<String> copied = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    PathHeaders(HostShare.Claim claim, List<String> warnings) {
        entry = claim.main();
        annotations = claim.annotations();
        Map<String, String> ofPath = annotations.snippet(Snippet.OF_PATH).authHeaders();
        // One auth_request_set of the path hides those of the host, whose variables are then empty.
        claim.ofHost()
                .authHeaders()
                .forEach((variable, name) -> authHeaders.put(variable, ofPath.isEmpty() ? name : ""));
        authHeaders.putAll(ofPath);
        // Forward authentication passes the service's cookies on by itself.
        authHeaders.replaceAll(
                (variable, name) -> annotations.has("auth-url") && !name.equals("set-cookie") ? name : "");
        if (annotations.has("auth-url")) {
            copied.addAll(annotations.list("auth-response-headers", ""));
            for (String name : authHeaders.values()) {
                if (!name.isEmpty() && copied.add(name)) {
                    // It is copied only for its variable.
                    edits.add(new HeaderEdit(Kind.REQUEST, name, ""));
                }
            }
        } else if (annotations.has("auth-secret")) {
            // As in ingress-nginx, the backend does not get the password.
            edits.add(new HeaderEdit(Kind.REQUEST, "Authorization", ""));
        }
        for (String name :
                List.of("x-forwarded-prefix", "proxy-cookie-path", "proxy-cookie-domain", "proxy-redirect-from")) {
            try {
                if (!List.of("", "off", "default").contains(annotations.text(name))) {
                    List<HeaderEdit> own = editsOf(name);
                    Fragments.route(
                            PathRoutes.merged(HeaderEdit.keys(own, new Variables(entry)), Map.of("pool", "any")),
                            PathForm.NORMALIZED);
                    edits.addAll(own);
                }
            } catch (InvalidException e) {
                warnings.add("the annotation " + name + " is ignored: " + e.getMessage());
            }
        }
    }

    private List<HeaderEdit> editsOf(String name) throws InvalidException {
        if (name.equals("x-forwarded-prefix")) {
            String header = "X-Forwarded-Prefix";
            String prefix = annotations.text(name);
            // The expression sees the path as it was sent. If that does not match, the groups are empty.
            String regex = UrlAnnotations.spanning("(?i)^/*(?:" + entry.path().text() + ")|", prefix);
            return prefix.matches(".*\\$[1-9].*")
                    ? List.of(
                            new HeaderEdit(Kind.REQUEST, header, "$uri"),
                            HeaderEdit.replace(Kind.REQUEST, header, regex, prefix))
                    : List.of(new HeaderEdit(Kind.REQUEST, header, prefix));
        }
        boolean isRedirect = name.equals("proxy-redirect-from");
        String text = annotations.text(name) + " " + (isRedirect ? annotations.text("proxy-redirect-to") : "");
        List<String> words = Stream.of(text.strip().split("\\s+", 2))
                .map(word -> word.replaceFirst("^([\"'])(.*)\\1$", "$2"))
                .toList();
        if (words.size() != 2 || words.get(1).equals("off")) {
            throw new InvalidException("it has no replacement");
        }
        return HeaderEdit.replacing(
                isRedirect ? "redirect" : name.substring("proxy-cookie-".length()), words.get(0), words.get(1));
    }

    /** The keys of {@code auth.forward} for the headers to and from the login service. */
    Map<String, Object> loginKeys(List<HeaderEdit> ofSnippets) throws InvalidException {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (HeaderEdit edit : Stream.concat(
                        ofSnippets.stream().filter(each -> each.kind() == Kind.INPUT),
                        annotations.snippet(Snippet.OF_LOGIN).headers().stream())
                .toList()) {
            if (!EditableHeaders.describesRequest(edit.name()) && !EditableHeaders.isFixed(edit.name())) {
                headers.put(edit.name(), variables(true).template(edit.value(), false));
            }
        }
        return Map.of("copy-headers", List.copyOf(copied), "headers", headers);
    }

    private Variables variables(boolean beforeLogin) {
        Map<String, String> names = new HashMap<>(authHeaders);
        names.replaceAll((variable, name) -> beforeLogin ? "" : name);
        return new Variables(entry, names);
    }

    /** The keys of a route. If it skips the login, the client must not supply what the login service would. */
    Map<String, Object> keys(List<HeaderEdit> inherited, Handler handler, boolean skipsLogin) throws InvalidException {
        List<HeaderEdit> ofSnippets = HeaderInheritance.effective(inherited, handler);
        List<HeaderEdit> all = new ArrayList<>(edits);
        // The annotations for responses change only those of an HTTP backend.
        all.removeIf(edit -> !edit.kind().isOfRequest() && handler != Handler.PROXY);
        if (skipsLogin) {
            copied.forEach(name -> all.add(new HeaderEdit(Kind.REQUEST, name, "")));
        }
        all.addAll(ofSnippets);
        if (!skipsLogin && annotations.has("auth-url")) {
            for (String name : annotations.list("auth-response-headers", "")) {
                // Such an edit is meant for the client's header, not for that of the login service.
                if (name.matches("[A-Za-z0-9-]+")
                        && ofSnippets.stream()
                                .anyMatch(edit -> edit.covers(name)
                                        && (edit.kind() == Kind.INPUT
                                                || (edit.kind() == Kind.REQUEST
                                                        && edit.value().isEmpty())))) {
                    all.add(new HeaderEdit(Kind.REQUEST, name, "$http_" + name.replace('-', '_')));
                }
            }
        }
        return HeaderEdit.keys(all, variables(skipsLogin));
    }
}
