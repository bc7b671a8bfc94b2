package io.millrace.proxy.feature.policy.access;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** The access list of a route. Unlike a listener's, it applies to each request and to the real client address. */
@NullMarked
record RouteAccessConfig(AccessConfig lists) implements PolicyConfig {
    @Override
    public Protection protection() {
        return lists.hasAllow() ? Protection.ALLOW : Protection.DENY;
    }

    @Override
    public String sample() {
        return "access: { allow: [ 127.0.0.1 ] }";
    }

    @Override
    public String describe() {
        return lists.describe();
    }

    @Override
    public String describe(InetAddress client) {
        return describe() + (Networks.allowedBy(lists).contains(client) ? " -> allowed" : " -> denied, 403");
    }
}
