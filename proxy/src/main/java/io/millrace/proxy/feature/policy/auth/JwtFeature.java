package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.net.loop.NanoClock;
import org.jspecify.annotations.NullMarked;

/** The node's side of {@code auth.jwt}: the keys, the token cache and their threads. */
@NullMarked
public final class JwtFeature implements Feature {

    @Override
    public FeaturePart start(NodeContext node) {
        return new JwtPart(node, NanoClock::now);
    }

    @Override
    public StatusMember<JwtReport> statusMember() {
        return new JwtStatusMember();
    }
}
