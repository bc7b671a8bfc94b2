package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.Packages;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;

/** The examples in {@code docs/reference}. */
final class CodeBlocks {
    private CodeBlocks() {}

    static String first(String page, String language) throws IOException {
        return containing(page, language, "");
    }

    static String containing(String page, String language, String text) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(
                        Packages.CHECKOUT.resolve("docs/reference").resolve(page)))
                .results()
                .filter(block -> block.group(1).contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError(page + " has no block of " + language))
                .group(1);
    }
}
