package io.millrace.proxy.feature.policy.auth;

import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Where the keys of an issuer are. */
@NullMarked
sealed interface KeyLocation {
    int MAX_KIBIBYTES = 1024;

    /** For logs and metrics. */
    String label();

    record Url(URI uri) implements KeyLocation {

        /** Without the query, which may hold a credential. */
        @Override
        public String label() {
            return uri.getScheme() + "://" + uri.getRawAuthority() + uri.getRawPath();
        }
    }

    /** A file, with the keys that it had when the configuration was read. */
    record File(Path path, KeySet keys) implements KeyLocation {

        @Override
        public String label() {
            return path.toString();
        }
    }
}
