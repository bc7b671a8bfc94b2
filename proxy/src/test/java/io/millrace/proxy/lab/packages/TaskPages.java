package io.millrace.proxy.lab.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Packages;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The sections of the pages in {@code docs/tasks} that have commands, as the user of one package format reads them.
 *
 * <p>A {@code yaml} block becomes an edit: it replaces the service's configuration from the block's first key on.
 */
@NullMarked
final class TaskPages {
    static final String CONFIG = "/etc/millrace/millrace.yaml";

    private static final Pattern YAML = Pattern.compile("(?s)```yaml\n((\\w+):.*?)```");

    private final Map<String, String> sections = new HashMap<>();
    private final Set<String> unread = new TreeSet<>();

    /** @param format the third-level heading to keep; the text under the others is left out */
    TaskPages(String format) throws IOException {
        String otherFormats = "(?ms)^### (?!" + Pattern.quote(format) + "$).*?(?=^### |\\z)";
        try (DirectoryStream<Path> pages = Files.newDirectoryStream(Packages.CHECKOUT.resolve("docs/tasks"))) {
            for (Path page : pages) {
                for (String section : Files.readString(page).split("(?m)^## ", -1)) {
                    String name = page.getFileName() + "#"
                            + section.lines().findFirst().orElseThrow();
                    if (!name.startsWith("KUBERNETES") && section.contains("```")) {
                        sections.put(name, section.replaceAll(otherFormats, ""));
                    }
                }
            }
        }
        unread.addAll(sections.keySet());
    }

    /** @param name {@code FILE#Heading} */
    String read(String name) {
        assertThat(sections).containsKey(name);
        unread.remove(name);
        return YAML.matcher(sections.get(name))
                .replaceAll(block -> Matcher.quoteReplacement("""
                        ```sh
                        sudo sed -i '/^%2$s:/,$d' %1$s
                        sudo tee -a %1$s >/dev/null <<'END'
                        %3$sEND
                        ```""".formatted(CONFIG, block.group(2), block.group(1))));
    }

    Set<String> unread() {
        return unread;
    }
}
