package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.ingress.HeaderEdit.Kind;
import java.util.List;
import java.util.Map;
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

    /** In ingress-nginx, these become directives of the path's location. */
    private static final Map<String, Kind> ANNOTATIONS = Map.of(
            "proxy-redirect-from", Kind.REDIRECT,
            "proxy-cookie-domain", Kind.COOKIE_DOMAIN,
            "proxy-cookie-path", Kind.COOKIE_PATH);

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

    /** The edits of a host without those that the annotations of a path hide. */
    static List<HeaderEdit> inherit(List<HeaderEdit> ofHost, Annotations annotations) {
        return inherit(
                ofHost,
                ANNOTATIONS.entrySet().stream()
                        .filter(each -> annotations.has(each.getKey()))
                        .map(each -> HeaderEdit.off(each.getValue()))
                        .toList());
    }

    /** Those that change a message of this handler. The edits of a request keep their order, whatever the module. */
    static List<HeaderEdit> effective(List<HeaderEdit> edits, Handler handler) {
        List<HeaderEdit> own = edits.stream()
                .filter(edit -> !edit.equals(HeaderEdit.off(edit.kind())) && applies(edit.kind(), handler))
                .toList();
        List<HeaderEdit> passed = own.stream()
                .filter(edit -> edit.kind() == Kind.PASS || edit.kind() == Kind.GRPC_PASS)
                .toList();
        return own.stream()
                .filter(edit -> switch (edit.kind()) {
                    case PASS, GRPC_PASS -> false;
                    case HIDE, GRPC_HIDE ->
                        passed.stream().noneMatch(each -> each.name().equalsIgnoreCase(edit.name()));
                    default -> true;
                })
                .map(edit -> edit.kind() == Kind.GRPC_REQUEST
                        ? new HeaderEdit(Kind.REQUEST, edit.name(), edit.value())
                        : edit)
                .toList();
    }

    private static boolean applies(Kind kind, Handler handler) {
        return switch (kind) {
            case INPUT, SET, EXPIRES, ADD -> true;
            case REQUEST, HIDE, PASS, REDIRECT, COOKIE_DOMAIN, COOKIE_PATH, COOKIE_FLAGS -> handler == Handler.PROXY;
            case GRPC_REQUEST, GRPC_HIDE, GRPC_PASS -> handler == Handler.GRPC;
        };
    }
}
