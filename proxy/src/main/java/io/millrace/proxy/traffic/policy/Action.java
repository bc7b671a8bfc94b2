package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** What a route does with a request that its filters let through. */
@NullMarked
public sealed interface Action permits ProxyAction, LocalAction {}
