package io.millrace.proxy.traffic.route;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A policy that responds to every CORS preflight of its route, in place of the action. */
@NullMarked
public interface PreflightRule {

    /** Whether a browser would then send its request. The names of the headers are in lower case. */
    boolean permits(String origin, String method, Set<String> headers);
}
