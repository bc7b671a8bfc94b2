package io.millrace.proxy.traffic.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.policy.MatchConfig;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Seeded properties of dot segments and prefix changes. */
class PathChangeTest {

    private static final List<String> PIECES =
            List.of("/", "/", "/", ".", "..", "%2e", "%2E", "%2f", "\\", "%5c", ";", "a", "%61", "b");

    private static String randomPath(SplittableRandom random, List<String> pieces) {
        StringBuilder path = new StringBuilder("/");
        for (int i = random.nextInt(10); i > 0; i--) {
            path.append(pieces.get(random.nextInt(pieces.size())));
        }
        return path.toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void removesDotSegmentsAsUrisDo() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 5_000; i++) {
            // URI keeps a .. above the root and merges slashes, so the paths have neither.
            String path = "/r".repeat(10)
                    + randomPath(random, List.of("/.", "/..", "/a", "/...", "/.b"))
                            .substring(1);
            byte[] removed = DotSegments.remove(bytes(path), 0, path.length());

            assertThat(removed)
                    .asString()
                    .isEqualTo(URI.create(path).normalize().getPath());
            assertThat(DotSegments.occur(removed, 0, removed.length)).isFalse();
        }
    }

    @Test
    void noReadingOfAnAcceptedPathLeavesTheNewPrefix() {
        SplittableRandom random = new SplittableRandom(2);
        PrefixChange change = new PrefixChange(MatchConfig.of(null, "/a/"), "/jail");
        int accepted = 0;
        for (int i = 0; i < 20_000; i++) {
            String sent = "/a" + randomPath(random, PIECES);
            byte[] path = DotSegments.remove(bytes(sent), 0, sent.length());
            TextBuffer out = new TextBuffer();
            change.write(path, 0, path.length, out);
            if (!DotSegments.mayClimb(out.bytes(), 0, out.length())) {
                accepted++;
                String decoded = URLDecoder.decode(out.toString(), StandardCharsets.US_ASCII);
                for (String reading : List.of(decoded, decoded.replace('\\', '/'))) {
                    assertThat(Path.of(reading.replaceAll(";[^/]*", ""))
                                    .normalize()
                                    .startsWith("/jail"))
                            .as(sent)
                            .isTrue();
                }
            }
        }
        assertThat(accepted).isGreaterThan(10_000);
    }
}
