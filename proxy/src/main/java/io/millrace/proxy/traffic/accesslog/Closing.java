package io.millrace.proxy.traffic.accesslog;

import java.io.Closeable;
import java.io.IOException;

/** The end of what was written to. */
final class Closing {

    private Closing() {}

    static void quietly(Closeable closeableOrNull) {
        if (closeableOrNull == null) {
            return;
        }
        try {
            closeableOrNull.close();
        } catch (IOException ignored) {
            // All was handed over before; what close could still say changes nothing.
        }
    }
}
