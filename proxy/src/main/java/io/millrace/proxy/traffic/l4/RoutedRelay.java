package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.traffic.client.Client;
import org.jspecify.annotations.NullMarked;

/** A relayed connection, with the route and pool that it got when it began. Threading: its worker. */
@NullMarked
public interface RoutedRelay {
    String routeLabel();

    String poolName();

    Client client();
}
