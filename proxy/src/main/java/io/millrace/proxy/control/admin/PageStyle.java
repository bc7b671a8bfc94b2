package io.millrace.proxy.control.admin;

import io.millrace.proxy.config.value.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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
            byte[] hash = Sha256.of(css);
            STYLE_SOURCE = "'sha256-" + Base64.getEncoder().encodeToString(hash) + "'";
        } catch (IOException e) {
            throw new IllegalStateException("report.css cannot be read", e);
        }
    }

    private PageStyle() {}
}
