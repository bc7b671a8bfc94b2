package io.millrace.proxy.lab.site;

import java.util.Locale;

/** What users ask for. Each service has a route or listener of its name, and all but the last a pool too. */
enum Service {
    /** Public pages, which the cache keeps through an outage. */
    PAGES,
    /** One URL for all users, behind JWT and the cache. Its sessions are in the cluster's table. */
    ACCOUNT,
    /** Uploads, with a cookie for affinity. */
    CART,
    /** An Ingress on the same listener. Its requests are anonymous, so they can be trials. */
    STOCK,
    /** HTTP through the TCP listener. */
    RELAY,
    /** A local response behind the cluster's rate limit. */
    LIMITED;

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
