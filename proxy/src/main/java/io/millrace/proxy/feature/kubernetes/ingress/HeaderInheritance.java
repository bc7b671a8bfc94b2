package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.ingress.HeaderEdit.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** nginx's rules for which of the header edits in nested blocks apply to a request. */
@NullMarked
final class HeaderInheritance {

    /** What produces the response. The directives of nginx's proxy and gRPC modules apply only to their own. */
    enum Handler {
        LOCAL,
        PROXY,
        GRPC
    }

    private HeaderInheritance() {}

    /**
     * The edits of an inner block with those of its outer one. One directive hides all outer ones of its name. Those of
     * headers-more add up, and so does {@code proxy_set_header}, which a path never gets from its host.
     */
    static List<HeaderEdit> inherit(List<HeaderEdit> outer, List<HeaderEdit> inner) {
        List<Kind> hidden = inner.stream()
                .map(HeaderEdit::kind)
                .filter(kind -> kind != Kind.SET && !kind.isOfRequest())
                .toList();
        return Stream.concat(outer.stream().filter(edit -> !hidden.contains(edit.kind())), inner.stream())
                .toList();
    }

    /** The edits of a host that reach a path. For a login, ingress-nginx gives the path an {@code add_header}. */
    static List<HeaderEdit> inherit(List<HeaderEdit> ofHost, Annotations annotations) {
        return annotations.has("auth-url") ? inherit(ofHost, List.of(HeaderEdit.off(Kind.ADD))) : ofHost;
    }

    /** Those that change a message of this handler. The edits of a request keep their order, whatever the module. */
    static List<HeaderEdit> effective(List<HeaderEdit> edits, Handler handler) {
        List<HeaderEdit> own = edits.stream()
                .filter(edit -> !edit.equals(HeaderEdit.off(edit.kind())) && applies(edit.kind(), handler))
                .toList();
        List<HeaderEdit> passed = own.stream()
                .filter(edit -> edit.kind() == Kind.PASS || edit.kind() == Kind.GRPC_PASS)
                .toList();
        return withRepeats(own.stream()
                .filter(edit -> switch (edit.kind()) {
                    case PASS, GRPC_PASS -> false;
                    case HIDE, GRPC_HIDE ->
                        passed.stream().noneMatch(each -> each.name().equalsIgnoreCase(edit.name()));
                    default -> true;
                })
                .toList());
    }

    /** nginx sends the value of every directive that names a header. A request can have only one Host. */
    private static List<HeaderEdit> withRepeats(List<HeaderEdit> edits) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        List<HeaderEdit> all = new ArrayList<>();
        for (HeaderEdit edit : edits) {
            if (edit.kind() == Kind.REQUEST || edit.kind() == Kind.GRPC_REQUEST) {
                boolean replaces = names.add(edit.name()) || edit.covers("Host");
                all.add(new HeaderEdit(replaces ? Kind.REQUEST : Kind.REPEATED, edit.name(), edit.value()));
            } else {
                all.add(edit);
            }
        }
        return all;
    }

    private static boolean applies(Kind kind, Handler handler) {
        return switch (kind) {
            case INPUT, REPEATED, SET, EXPIRES, ADD -> true;
            case REQUEST, HIDE, PASS, REDIRECT, COOKIE_DOMAIN, COOKIE_PATH, COOKIE_FLAGS -> handler == Handler.PROXY;
            case GRPC_REQUEST, GRPC_HIDE, GRPC_PASS -> handler == Handler.GRPC;
        };
    }
}
