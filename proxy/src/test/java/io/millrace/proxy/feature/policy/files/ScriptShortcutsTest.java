package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.policy.files.LookupResult.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
final class ScriptShortcutsTest {

    private static final List<String> SEGMENTS = List.of(("blog blog Blog %62log page page.html v1.2 index.php a.php"
                    + " index.phpa a%2Ephp dir.php caf%C3%A9 th%C3%A9 out in .git .. . a%2Fb %0a %zz ")
            .split(" ", -1));

    private final Map<String, LookupResult> prefixes = new HashMap<>();
    private Path root = Path.of("");

    @BeforeEach
    void writeSite(@TempDir Path directory) throws IOException {
        root = directory.resolve("www");
        for (String name : ("index.php a.php page blog/index.php blog/page.html blog/caf%C3%A9 dir.php/a.php .git/page"
                        + " ../outside/page")
                .split(" ", -1)) {
            Path file = Path.of(URI.create(directory.toUri() + "www/" + name)).normalize();
            Files.createDirectories(file.getParent());
            Files.createFile(file);
        }
        Files.createSymbolicLink(root.resolve("out"), directory.resolve("outside"));
        Files.createSymbolicLink(directory.resolve("outside/in"), root);
    }

    private ScriptLookup lookup(String... index) throws IOException {
        FastCgiConfig config = new FastCgiConfig(root, false, null, ScriptIndex.of(List.of(index)), Map.of(), "php");
        return new ScriptLookup(config, new PrivateFiles(() -> 0, List.of()), List::of, false);
    }

    private @Nullable LookupResult shortcut(ScriptLookup lookup, String path) {
        return ScriptShortcuts.find(
                path,
                wanted -> prefixes.computeIfAbsent(wanted, prefix -> {
                    try {
                        return lookup.findForPrefix(prefix);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }));
    }

    @Test
    void pagesShareTheLookupsOfTheirPrefixes() throws IOException {
        ScriptLookup lookup = lookup("index.php");
        assertThat(List.of("/a/b", "/v1.2/", "/th%C3%A9", "/blog/a.html", "/blog/a/b", "/a.php/b.jpg"))
                .allSatisfy(path -> assertThat(shortcut(lookup, path)).isNotNull());
        assertThat(prefixes).containsOnlyKeys("/", "/blog/", "/a.php/");
    }

    @Test
    void aFileThatMayBeNewNeedsItsOwnLookup() throws IOException {
        assertThat(shortcut(lookup("index.php"), "/blog/upload.jpg")).isNull();
        assertThat(shortcut(lookup("index.php"), "/new.php")).isNull();
        assertThat(prefixes).isEmpty();
    }

    @Test
    void aShortcutFindsTheSameScriptAsALookup() throws IOException {
        Random random = new Random(1);
        for (ScriptLookup lookup : List.of(lookup("index.php"), lookup("=/a.php"), lookup("index.php", "off"))) {
            prefixes.clear();
            int shortcuts = 0;
            for (int i = 0; i < 1000; i++) {
                StringBuilder segments = new StringBuilder();
                random.ints(1 + random.nextInt(4), 0, SEGMENTS.size())
                        .forEach(each -> segments.append('/').append(SEGMENTS.get(each)));
                String path = segments.toString();
                LookupResult found = shortcut(lookup, path);
                if (found != null) {
                    shortcuts++;
                    LookupResult own =
                            lookup.find(path, FilePath.parse(path), false, () -> new LookupResult(Outcome.FILE));
                    assertThat(own.outcome()).as(path).isEqualTo(Outcome.SCRIPT);
                    assertThat(found.script()).as(path).isEqualTo(own.script());
                }
            }
            assertThat(shortcuts).isGreaterThan(20);
        }
    }
}
