package io.millrace.proxy.feature.policy.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Certificates, revocation lists and public keys, which a site may both use and publish.
 *
 * <p>Limits: a file above {@value #MAX_BYTES} bytes does not count. Spec: RFC 7468.
 */
@NullMarked
final class PublicPem {

    private static final int MAX_BYTES = 4 << 20;
    private static final String BEGIN = "-----BEGIN ";
    private static final Pattern BLOCK =
            Pattern.compile(BEGIN + "(CERTIFICATE|X509 CRL|PUBLIC KEY)-----[A-Za-z0-9+/=\\s]++-----END \\1-----\\s*+");

    private PublicPem() {}

    /** Whether a file has these and nothing else. It blocks. */
    static boolean isAllOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            // Requests for a large log must not each read megabytes.
            String start = text(in, BEGIN.length());
            return start.equals(BEGIN) && isAllOf(start + text(in, MAX_BYTES - start.length())) && in.read() < 0;
        } catch (IOException unreadable) {
            return false;
        }
    }

    static boolean isAllOf(String text) {
        Matcher block = BLOCK.matcher(text);
        while (block.lookingAt()) {
            if (block.end() == text.length()) {
                return true;
            }
            block.region(block.end(), text.length());
        }
        return false;
    }

    private static String text(InputStream in, int maxBytes) throws IOException {
        return new String(in.readNBytes(maxBytes), StandardCharsets.ISO_8859_1);
    }
}
