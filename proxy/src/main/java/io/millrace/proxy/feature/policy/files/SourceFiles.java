package io.millrace.proxy.feature.policy.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.regex.Pattern.CASE_INSENSITIVE;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Recognizes PHP source. Few such files may run, and none may be served. Threading: a file thread. */
@NullMarked
final class SourceFiles {

    static final String SCRIPT_ENDING = ".php";

    /** A PHP extension anywhere, as in a.php.bak, or an include file whose content cannot be searched. */
    private static final Pattern SOURCE =
            Pattern.compile("\\.(?:php[0-9s]?|pht(?:ml?)?)(?![a-z])|\\.inc\\.(?:gz|br|zst)$", CASE_INSENSITIVE);

    /** Names that other files have too: include files, Drupal's, and backups, which may have lost their extension. */
    private static final Pattern POSSIBLE_SOURCE = Pattern.compile(
            "\\.(?:php|pht|(?:phar|inc)(?![a-z]))"
                    + "|(?:~|\\.(?:module|install|theme|engine|profile|bak|old|orig|save|sw[op]))[. ]*$",
            CASE_INSENSITIVE);

    /** As in jquery.inc.js. */
    private static final Pattern ASSET =
            Pattern.compile("\\.(?:m?js|css|png|jpe?g|gif|svg|webp|avif)$", CASE_INSENSITIVE);

    /** Text must follow a short tag, because binary files contain any three bytes. */
    private static final Pattern OPENING_TAG = Pattern.compile("<\\?(?:php|[=$\\s][\\s -~]{6})", CASE_INSENSITIVE);

    private static final int SEARCHED_BYTES = 64 * 1024;

    private SourceFiles() {}

    static boolean isSource(Entry file) throws IOException {
        return file.attributes().isRegularFile()
                && hasName(file, POSSIBLE_SOURCE)
                && (hasName(file, SOURCE) || hasCode(file));
    }

    /** The name of a link counts, and so does that of its target. */
    private static boolean hasName(Entry file, Pattern pattern) {
        return Stream.of(file.relative(), file.realPath())
                .map(path -> String.valueOf(path.getFileName()))
                .anyMatch(name ->
                        pattern.matcher(name).find() && !ASSET.matcher(name).find());
    }

    private static boolean hasCode(Entry file) throws IOException {
        try (InputStream in = Files.newInputStream(file.realPath())) {
            return OPENING_TAG
                    .matcher(new String(in.readNBytes(SEARCHED_BYTES), ISO_8859_1))
                    .find();
        }
    }
}
