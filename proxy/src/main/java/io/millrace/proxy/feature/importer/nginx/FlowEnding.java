package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import org.jspecify.annotations.NullMarked;

/** How nginx responds to a flow, and the directive that makes it do so. */
@NullMarked
record FlowEnding(RequestFlow flow, Kind kind, Directive directive, int status) {

    enum Kind {
        PROXY,
        /** The flow's file attempts, with nothing after them but the status. */
        FILES,
        RETURN,
        /** A {@code rewrite} that redirects the client. */
        REDIRECT,
        ADD_SLASH,
        /** One of nginx's own errors. */
        ERROR
    }

    /** For what cannot be translated. Its requests must not reach another route, which might serve source code. */
    static FlowEnding refused(RequestFlow flow, Directive directive) {
        return new FlowEnding(flow, Kind.ERROR, directive, RouteDraft.REFUSED_STATUS);
    }
}
