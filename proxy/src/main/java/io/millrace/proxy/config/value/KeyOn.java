package io.millrace.proxy.config.value;

import java.util.Locale;

/**
 * What a key is made of by which endpoints are chosen or clients recognised.
 *
 * @param on one of the constants that may be meant
 * @param name of the header, cookie or query parameter; null for the others
 */
public record KeyOn<E extends Enum<E>>(E on, String name) {

    /** As a user says it. */
    public String written() {
        return name == null ? word(on) : word(on) + " " + name;
    }

    static String word(Enum<?> on) {
        return on.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
