package io.millrace.proxy.feature.kubernetes.model;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The Service that a URL such as {@code http://NAME.NAMESPACE.svc:8080/} names, with any cluster domain. */
@NullMarked
public record ServiceUrl(String namespace, String name, int port, boolean tls) {

    private static final Pattern FORM = Pattern.compile(
            "(?s)(https?|\\$scheme)://([a-z0-9-]+)\\.([a-z0-9-]+)\\.svc(?:\\.[a-z0-9.-]*)?(?::([0-9]{1,5}))?(?:[/?$].*)?");

    /** Null if it names none. */
    public static @Nullable ServiceUrl of(String url) {
        Matcher parts = FORM.matcher(url);
        if (!parts.matches()) {
            return null;
        }
        boolean tls = parts.group(1).equals("https");
        return new ServiceUrl(
                parts.group(3),
                parts.group(2),
                parts.group(4) != null ? Integer.parseInt(parts.group(4)) : tls ? 443 : 80,
                tls);
    }

    /** Equal for the spellings of one URL. */
    public static String canonical(String url) {
        ServiceUrl service = of(url);
        return service == null ? url : service + url.replaceFirst("^[^/]*//[^/?$]*", "");
    }
}
