package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** An action that responds without a backend. It returns a response or a pause; to continue means 404. */
@NullMarked
public non-sealed interface LocalAction extends Action, RequestFilter {}
