package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The route for a flow that has ended, while its keys are being written. */
@NullMarked
record RouteDraft(NginxContext context, FlowEnding end, RequestFlow flow, Map<String, NginxText> texts, Mapping route) {

    /** The status of a route for what was refused. */
    static final int REFUSED_STATUS = 501;

    NginxScope scope() {
        return flow.scope;
    }

    /** What the names of the settings for its backend start with. */
    String module() {
        return end.kind() == FlowEnding.Kind.PROXY ? ProxyTarget.module(end.directive()) : "proxy";
    }

    /** The value of an argument that {@link RouteWriter} has resolved. */
    NginxText text(String argument) {
        return Objects.requireNonNull(texts.get(argument));
    }

    void differs(Directive directive, String difference) {
        context.out().differs(directive, route, difference);
    }

    /** For a difference that many routes would repeat. */
    void differsInGeneral(Directive directive, String difference) {
        context.out().differs(directive, difference);
    }

    void alwaysDiffers(Directive directive) {
        context.out().alwaysDiffers(directive);
    }

    /** Returns false, for the writer of an action that gives up. */
    boolean refuse(Directive directive, String whatToDo) {
        context.out().refusedGuard(directive, whatToDo);
        return false;
    }
}
