package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An action that responds without a backend. It returns a response or a pause, or continues to {@link #otherwise}. */
@NullMarked
public non-sealed interface LocalAction extends Action, RequestFilter {

    /** Takes the requests that this action lets continue; null if they get 404. */
    default @Nullable ProxyAction otherwise() {
        return null;
    }
}
