package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A listener's {@code access.deny} for the clients behind trusted proxies, which have no connection of their own. */
@NullMarked
public final class DeniedClients implements RequestFilter {
    /** The response of every access list. */
    public static final LocalResponse FORBIDDEN =
            LocalResponse.error(403, "access denied").failure("access_denied").build();

    private final Networks clients;
    private final PolicyCounter denied;

    public DeniedClients(AccessConfig access, PolicyScope scope) {
        clients = Networks.allowedBy(access);
        denied = scope.counter("access", "denied");
    }

    /** The listener's access list if it needs this filter. */
    public static @Nullable AccessConfig listOf(ListenerConfig listener) {
        AccessConfig access = listener.access();
        boolean needed = access != null
                && access.hasDeny()
                && !listener.forwarded().trustedProxies().isEmpty();
        return needed ? access : null;
    }

    /** Refuses a request whose real client {@code clients} does not contain. */
    public static Decision refuse(Request request, Networks clients, PolicyCounter denied) {
        if (clients.bans(request.realClient().address().getAddress())) {
            request.countBan();
        }
        request.record(denied, "address");
        return FORBIDDEN;
    }

    @Override
    public boolean guardsAnonymous() {
        return true;
    }

    @Override
    public Decision apply(Request request) {
        InetAddress proxy = request.client().address().getAddress();
        return request.trusted()
                        && clients.excludesBehind(
                                proxy, request.realClient().address().getAddress())
                ? refuse(request, clients, denied)
                : Decision.CONTINUE;
    }
}
