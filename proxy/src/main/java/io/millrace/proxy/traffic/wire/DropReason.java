package io.millrace.proxy.traffic.wire;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Why a listener does not forward an end-to-end request header. The first two are the keys that change it. */
@NullMarked
public enum DropReason {
    UNDERSCORE_NAMES,
    TRUSTED_PROXIES,
    /** A backend could read its name as that of a header that the proxy acts on. */
    ALIAS,
    /** The client has listed it in Connection. */
    CONNECTION,
    /** The listener fills it from a login. */
    LOGIN,
    /** It is Proxy, which CGI turns into HTTP_PROXY. */
    HTTPOXY;

    /** The name in the access log and the tap. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
