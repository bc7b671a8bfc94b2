package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The names of PHP files. Few of them may run, and none may be served. */
@NullMarked
final class SourceFiles {

    static final String SCRIPT_ENDING = ".php";

    /** A PHP extension anywhere, as in a.php.gz; one of Drupal's; or a backup, which may have lost its extension. */
    private static final Pattern SOURCE = Pattern.compile(
            "\\.(?:php|pht|(?:phar|inc)(?![a-z]))"
                    + "|(?:~|\\.(?:module|install|theme|engine|profile|bak|old|orig|save|sw[op]))[. ]*$",
            Pattern.CASE_INSENSITIVE);

    /** As in jquery.inc.js. */
    private static final Pattern ASSET =
            Pattern.compile("\\.(?:m?js|css|png|jpe?g|gif|svg|webp|avif)$", Pattern.CASE_INSENSITIVE);

    private SourceFiles() {}

    /** Whether a file, or the target of a link, has the name of source code. */
    static boolean isSource(Entry file) {
        return file.attributes().isRegularFile()
                && (isSource(String.valueOf(file.relative().getFileName()))
                        || isSource(String.valueOf(file.realPath().getFileName())));
    }

    private static boolean isSource(String name) {
        return SOURCE.matcher(name).find() && !ASSET.matcher(name).find();
    }
}
