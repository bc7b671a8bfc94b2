package io.millrace.proxy.net.tls.hello;

import io.millrace.proxy.config.value.IpLiteral;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The rules for the name of a server that a client tells.
 *
 * <p>Labels of letters, digits, hyphens and underscores, as routes have them. One final dot is ignored, as in a Host header:
 * RFC 6066 section 3 forbids it, but clients copy it from the URL.
 *
 * <p>An IP address, which has no place there either, counts as if no name had been told. Why: clients that take the host of their URL
 * for the name send it, wrk among them, and the servers in use serve them; an address chooses nothing here, so it can confuse nobody.
 */
public final class ServerName {

    private static final int MAX_LENGTH = 253;
    private static final String LABEL = "[a-z0-9_-]{1,63}";
    private static final Pattern NAME = Pattern.compile(LABEL + "(\\." + LABEL + ")*+");

    /** Digits alone are an IPv4 address to somebody, {@code 127.1} too, but not the same one to everybody. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9.]+");

    private ServerName() {}

    /** The name in lower case; empty for an address in its usual form; null where it is neither. */
    public static String normalOrNull(HelloBytes bytes) {
        return bytes.remaining() > MAX_LENGTH + 1 ? null : normalOrNull(bytes.latin1());
    }

    public static String normalOrNull(String text) {
        String sent = text.toLowerCase(Locale.ROOT);
        if (IpLiteral.parseOrNull(withoutBrackets(sent)) != null) {
            return "";
        }
        String name = sent.endsWith(".") ? sent.substring(0, sent.length() - 1) : sent;
        return name.length() <= MAX_LENGTH
                        && NAME.matcher(name).matches()
                        && !NUMBERS.matcher(name).matches()
                ? name
                : null;
    }

    private static String withoutBrackets(String text) {
        boolean bracketed = text.startsWith("[") && text.endsWith("]");
        return bracketed ? text.substring(1, text.length() - 1) : text;
    }
}
