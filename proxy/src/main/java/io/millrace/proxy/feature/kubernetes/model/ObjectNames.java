package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The names of generated listeners, routes and pools. No object's name has an underscore, and no namespace has a dot. */
@NullMarked
public final class ObjectNames {

    private static final int MAX_LENGTH = 64;
    private static final int HASH_LENGTH = 20;

    private ObjectNames() {}

    /** Such as {@code httproute.shop.web_0}. */
    public static String of(ObjectKey owner, int number) {
        return of(owner, String.valueOf(number));
    }

    public static String of(ObjectKey owner, String suffix) {
        return shortened(owner.kind().title().toLowerCase(Locale.ROOT) + "." + owner.namespace() + "." + owner.name()
                + "_" + suffix);
    }

    static String shortened(String name) {
        return name.length() <= MAX_LENGTH ? name : name.substring(0, MAX_LENGTH - HASH_LENGTH - 1) + "_" + hash(name);
    }

    /** Long enough that a tenant cannot find a text with the hash of another's. */
    public static String hash(String text) {
        return Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, HASH_LENGTH);
    }
}
