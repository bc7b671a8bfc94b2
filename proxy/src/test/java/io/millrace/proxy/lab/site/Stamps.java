package io.millrace.proxy.lab.site;

import java.util.Map;

/** What a response shows of the {@link StampFilter}'s work. A missing stamp is empty. */
record Stamps(String request, String response) {
    static Stamps of(Map<String, String> headers) {
        return new Stamps(
                headers.getOrDefault(StampFilter.REQUEST_STAMP, ""),
                headers.getOrDefault(StampFilter.RESPONSE_STAMP, ""));
    }

    /** Whether the request with this nonce and its response each passed the filter once, where they must. */
    boolean fit(Service service, int status, String nonce) {
        if (status != 200 && status != 429) {
            // Filters do not see every error.
            return response.isEmpty() || response.equals(nonce);
        }
        return switch (service) {
            case ACCOUNT, CART, STOCK -> request.equals(nonce) && response.equals(nonce);
            // Another request may have filled the cache.
            case PAGES -> !request.isEmpty() && response.equals(nonce);
            case LIMITED -> response.equals(nonce);
            case RELAY -> request.isEmpty() && response.isEmpty();
        };
    }
}
