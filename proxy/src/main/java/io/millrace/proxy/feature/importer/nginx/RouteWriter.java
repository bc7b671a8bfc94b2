package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Writes the route of a flow that has ended: its action, then its policies. */
@NullMarked
final class RouteWriter {

    private static final long LARGEST_MAX_BODY = 1L << 40;

    private RouteWriter() {}

    /** Returns the routes that are not refused. */
    static List<RouteDraft> write(NginxContext context, FlowEnding end) {
        return IndexPages.split(context, end).stream()
                .flatMap(flow ->
                        writePart(context, new FlowEnding(flow, end.kind(), end.directive(), end.status())).stream())
                .toList();
    }

    private static List<RouteDraft> writePart(NginxContext context, FlowEnding end) {
        List<String> arguments = new ArrayList<>(ResponseEdits.arguments(end.flow()));
        if (end.kind() == Kind.PROXY) {
            arguments.add(end.directive().arg(0));
            arguments.addAll(BackendHeaders.arguments(end));
            if (end.flow().script != null) {
                FastCgiParameters.of(end.flow().scope).values().forEach(each -> arguments.add(each.arg(1)));
            }
        } else if (end.kind() == Kind.RETURN || end.kind() == Kind.REDIRECT) {
            arguments.add(ReturnRoutes.argument(end));
        }
        arguments.addAll(ZoneLimit.arguments(end.flow()));
        List<RouteDraft> written = new ArrayList<>();
        for (Map.Entry<RequestFlow, String> typed :
                FileTypes.split(end, context.out()).entrySet()) {
            context.variables().resolveEach(typed.getKey(), arguments).forEach((flow, texts) -> {
                RouteDraft draft = new RouteDraft(context, end, flow, texts, new Mapping());
                if (action(draft) && RouteGuards.write(draft)) {
                    policies(draft, typed.getValue());
                    context.accounts().addRoute(draft);
                    flow.end(draft.route());
                    written.add(draft);
                }
            });
        }
        return written;
    }

    static Mapping responding(int status) {
        return Mapping.of("respond", Mapping.of("status", status));
    }

    /** The route for requests that meet something refused. */
    static Mapping refusal() {
        return responding(RouteDraft.REFUSED_STATUS).comment("Not translated; see unresolved-import");
    }

    private static boolean action(RouteDraft draft) {
        FlowEnding end = draft.end();
        if (end.kind() == Kind.ERROR && end.status() == RouteDraft.REFUSED_STATUS) {
            return false;
        }
        if (draft.flow().script != null) {
            return FastCgiRoutes.write(draft, draft.flow().script);
        }
        if (!draft.flow().files.isEmpty()) {
            return StaticRoutes.write(draft);
        }
        return end.kind() == Kind.PROXY ? ProxyRoutes.write(draft) : ReturnRoutes.write(draft);
    }

    private static void policies(RouteDraft draft, String mediaType) {
        ZoneLimit.write(draft);
        long maxBody = draft.flow().maxBody;
        draft.route().put("max-body", maxBody > LARGEST_MAX_BODY ? "off" : NginxValues.size(maxBody));
        if (maxBody <= LARGEST_MAX_BODY
                && (draft.route().has("access") || draft.route().has("auth"))) {
            draft.alwaysDiffers(draft.flow().server.scope().block());
        }
        if (NginxErrorPages.canShowOn(draft.route())) {
            NginxErrorPages.write(draft);
        }
        ResponseEdits.write(draft, mediaType);
        draft.flow().forEachDifference(draft::differs);
    }
}
