package io.millrace.proxy.feature.policy.redirect;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The action {@code redirect}. Either {@code location} is given, or the parts of the request's URL to replace.
 *
 * @param status 0 for the default
 * @param host may end in a port
 * @param port 0 to derive it
 * @param regex whose groups {@code location} may use
 */
@NullMarked
record RedirectConfig(
        int status,
        @Nullable String scheme,
        @Nullable ValueTemplate host,
        int port,
        @Nullable String prefix,
        @Nullable String path,
        @Nullable ValueTemplate location,
        @Nullable Pattern regex)
        implements ActionConfig {

    private static final Pattern SAME_TARGET =
            Pattern.compile("(?:[^/?#]*:)?//[^/?#]*(?:%\\{target}|%\\{path}%\\{query_suffix})");

    /** The status for GET and HEAD. */
    int readStatus() {
        return status == 0 ? 302 : status;
    }

    /** The status for other methods. After a 302, clients send a GET in place of a POST and lose its body. */
    int writeStatus() {
        boolean sameTarget = location == null ? prefix == null && path == null : SAME_TARGET.matches(location.text());
        return status == 0 && sameTarget ? 307 : readStatus();
    }

    @Override
    public String sample() {
        return "redirect: { scheme: https, host: other.invalid }";
    }

    @Override
    public String describe() {
        String forWrites = writeStatus() == readStatus() ? "" : " (" + writeStatus() + " unless GET or HEAD)";
        StringJoiner parts = new StringJoiner(", ", "redirect: " + readStatus() + forWrites + " to ", "");
        if (location != null) {
            parts.add(location.text());
        }
        if (regex != null) {
            parts.add("with the groups of " + regex.pattern());
        }
        if (scheme != null) {
            parts.add("scheme " + scheme);
        }
        if (host != null) {
            parts.add("host " + host.text());
        }
        if (port != 0) {
            parts.add("port " + port);
        }
        if (prefix != null) {
            parts.add("prefix " + prefix);
        }
        if (path != null) {
            parts.add("path " + path);
        }
        return parts.toString();
    }
}
