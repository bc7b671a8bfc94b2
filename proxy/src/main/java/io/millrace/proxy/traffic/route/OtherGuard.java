package io.millrace.proxy.traffic.route;

import org.jspecify.annotations.NullMarked;

/** The target of another route, and those of its guards that a request must pass too. */
@NullMarked
public record OtherGuard<T>(T target, GuardDemand demand) {}
