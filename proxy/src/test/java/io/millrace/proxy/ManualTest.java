package io.millrace.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The rules for all Markdown of the project: working links, a complete index and a limit on the length of a page. */
final class ManualTest {
    private static final int MAX_WORDS = 1_500;

    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Path INDEX = HOME.resolve("docs/README.md");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```.*?```");
    private static final Pattern GENERATED = Pattern.compile("(?s)<!-- Generated .*?<!-- End of .*?-->");
    private static final Pattern LOCAL_LINK = Pattern.compile("]\\((?!\\w+:)([^)#]*)(?:#([^)]*))?\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
    private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}]\\S*");

    /** The text of each page, without its code blocks. */
    private static final Map<Path, String> PAGES = new TreeMap<>();

    @BeforeAll
    static void readPages() throws IOException {
        Files.walkFileTree(HOME, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                // "manual" has copies of a release's pages.
                boolean skipped = !directory.equals(HOME)
                        && directory.getFileName().toString().matches("target|manual|\\..*");
                return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (file.toString().endsWith(".md")) {
                    PAGES.put(file, CODE_BLOCK.matcher(Files.readString(file)).replaceAll(""));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        assertThat(links(INDEX)).isNotEmpty();
    }

    @Test
    void everyLinkAndAnchorExists() {
        List<String> broken = new ArrayList<>();
        for (Path page : PAGES.keySet()) {
            for (Link link : links(page)) {
                if (!Files.exists(link.file())
                        || (link.anchor() != null && !anchors(link.file()).contains(link.anchor()))) {
                    broken.add(HOME.relativize(page) + ": " + link.text());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    /** A directory with its own README.md is listed there. */
    @Test
    void everyPageIsInTheIndex() {
        assertThat(PAGES.keySet())
                .filteredOn(page -> page.startsWith(INDEX.getParent()) && !page.equals(INDEX))
                .allSatisfy(page -> {
                    Path own = page.resolveSibling("README.md");
                    Path index = PAGES.containsKey(own) && !page.equals(own) ? own : INDEX;
                    assertThat(links(index).stream()
                                    .anyMatch(link -> link.file().equals(page)))
                            .as("%s links to %s", index, page)
                            .isTrue();
                });
    }

    /** The changelog and the notes beside test data are no part of the manual. */
    @Test
    void everyPageStaysShort() {
        List<String> tooLong = new ArrayList<>();
        PAGES.forEach((page, text) -> {
            String name = HOME.relativize(page).toString();
            long words = WORD.matcher(GENERATED.matcher(text).replaceAll(""))
                    .results()
                    .count();
            if (words > MAX_WORDS && !name.equals("CHANGELOG.md") && !name.contains("/src/test/")) {
                tooLong.add(name + ": " + words);
            }
        });
        assertThat(tooLong)
                .as("pages above %d words outside code blocks and generated text; split them by task", MAX_WORDS)
                .isEmpty();
    }

    /** {@code anchor} is null for a link to the whole file. */
    private record Link(String text, Path file, String anchor) {}

    private static List<Link> links(Path page) {
        return LOCAL_LINK
                .matcher(PAGES.get(page))
                .results()
                .map(link -> new Link(
                        link.group(),
                        link.group(1).isEmpty()
                                ? page
                                : page.resolveSibling(link.group(1)).normalize(),
                        link.group(2)))
                .toList();
    }

    /** As GitHub derives them from the headings; a repeated one gets a number. */
    private static Set<String> anchors(Path page) {
        Set<String> anchors = new HashSet<>();
        HEADING.matcher(PAGES.getOrDefault(page, "")).results().forEach(heading -> {
            String anchor = heading.group(1)
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N} _-]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int repeat = 1; !anchors.add(unique); repeat++) {
                unique = anchor + "-" + repeat;
            }
        });
        return anchors;
    }
}
