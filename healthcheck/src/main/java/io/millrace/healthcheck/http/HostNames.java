package io.millrace.healthcheck.http;

import org.jspecify.annotations.NullMarked;

/** The explanation for a URL that looks right, but has no host by the rules of {@link java.net.URI}. */
@NullMarked
public final class HostNames {
    private HostNames() {}

    /** An addition to the message that refuses this URL, or empty. It does not quote the URL. */
    public static String hint(String url) {
        return url.matches("(?s)\\w+://[A-Za-z0-9.-]*_[\\w.:-]*([/?#].*)?")
                ? ": the host name has an underscore, so use an alias without one, or the IP address"
                : "";
    }
}
