package io.millrace.proxy.config.schema;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets the repeated words of a file share one string. Threading: any thread; a race only loses the sharing. */
@NullMarked
final class Words {
    /** The word last seen with each hash. */
    private static final @Nullable String[] SEEN = new String[4096];

    private Words() {}

    static String shared(String word) {
        int slot = word.hashCode() & (SEEN.length - 1);
        String known = SEEN[slot];
        if (known != null && known.equals(word)) {
            return known;
        }
        SEEN[slot] = word;
        return word;
    }
}
