package io.millrace.proxy.feature.policy.access;

import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.DeniedClients;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import org.jspecify.annotations.NullMarked;

/** Responds 403 to clients that a route's access list does not allow. */
@NullMarked
final class AccessList implements RequestFilter {
    private final Networks clients;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;

    AccessList(RouteAccessConfig config, PolicyScope scope) {
        clients = Networks.allowedBy(config.lists());
        allowed = scope.counter("access", "allowed");
        denied = scope.counter("access", "denied");
    }

    @Override
    public boolean guardsAnonymous() {
        return true;
    }

    @Override
    public Decision apply(Request request) {
        if (!clients.contains(request.realClient().address().getAddress())) {
            return DeniedClients.refuse(request, clients, denied);
        }
        request.record(allowed);
        return Decision.CONTINUE;
    }
}
