package io.millrace.proxy.control.admin;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The style sheet of the self-contained pages that the console opens, such as reports. They inherit its policy. */
@NullMarked
public final class PageStyle {

    /** The source that a content security policy needs in {@code style-src} to allow the page's only style block. */
    static final String STYLE_SOURCE;

    public static final String STYLE;

    static {
        try (InputStream in = PageStyle.class.getResourceAsStream("report.css")) {
            byte[] css = Objects.requireNonNull(in).readAllBytes();
            STYLE = new String(css, StandardCharsets.UTF_8);
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(css);
            STYLE_SOURCE = "'sha256-" + Base64.getEncoder().encodeToString(hash) + "'";
        } catch (IOException | NoSuchAlgorithmException e) {
            throw new IllegalStateException("report.css cannot be read", e);
        }
    }

    private PageStyle() {}
}
