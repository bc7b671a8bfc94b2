package io.millrace.proxy.feature.policy.guard;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.RouteAccessConfig;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import org.jspecify.annotations.NullMarked;

/** Responds 403 to clients that a route's access list does not allow. */
@NullMarked
public final class AccessList implements RequestFilter {
    private static final LocalResponse FORBIDDEN =
            LocalResponse.error(403, "access denied").failure("access_denied").build();

    private final Networks clients;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;

    public AccessList(RouteAccessConfig config, PolicyScope scope) {
        clients = clients(config.lists());
        allowed = scope.counter("access", "allowed");
        denied = scope.counter("access", "denied");
    }

    /** The addresses that an access list allows. */
    public static Networks clients(AccessConfig lists) {
        return new Networks(lists.allow(), lists.deny(), lists.allow().isEmpty());
    }

    @Override
    public Decision apply(Request request) {
        boolean passes = clients.contains(request.realClient().address().getAddress());
        request.record(passes ? allowed : denied);
        return passes ? Decision.CONTINUE : FORBIDDEN;
    }
}
