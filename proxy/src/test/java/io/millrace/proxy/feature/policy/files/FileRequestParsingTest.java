package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.policy.ByteRange;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The parsers of request paths and of the Range header. */
final class FileRequestParsingTest {

    @Test
    void noPathLeavesTheRootOrNamesAHiddenFile() {
        List<String> pieces = List.of(
                "/", "/", "/", "a", "b.txt", ".", "..", "%2e", "%2E", "%2f", "%5c", "\\", "%00", "%25", "%", "%c0%ae",
                ";");
        SplittableRandom random = new SplittableRandom(23);
        Path root = Path.of("/srv/www");
        int accepted = 0;
        for (int run = 0; run < 5000; run++) {
            StringBuilder raw = new StringBuilder("/");
            random.ints(random.nextInt(8), 0, pieces.size()).forEach(index -> raw.append(pieces.get(index)));
            FilePath path = FilePath.parse(raw.toString());
            if (path != null) {
                accepted++;
                Path file = root.resolve(path.relative());
                assertThat(file.normalize().startsWith(root)).as(raw.toString()).isTrue();
                assertThat(file.toString()).doesNotContain("/.", "\\");
            }
        }
        assertThat(accepted).isGreaterThan(500);
    }

    @Test
    void decodesOnceAndMergesSlashes() {
        assertThat(FilePath.parse("//a%20b//%252e+c/")).isEqualTo(new FilePath(Path.of("a b/%2e+c"), "%2e+c", true));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bytes=0-0 | bytes 0-0/10
            bytes=2-99 | bytes 2-9/10
            bytes=4- | bytes 4-9/10
            BYTES=-3 | bytes 7-9/10
            bytes=-99 | bytes 0-9/10
            bytes=1-99999999999999999999999 | bytes 1-9/10
            bytes=10- | bytes */10
            bytes=-0 | bytes */10
            bytes=5-4 |
            bytes=- |
            bytes=0-1,3-4 |
            items=0-1 |
            """)
    void parsesRanges(String header, String contentRange) {
        ByteRange range = ByteRange.parse(header, 10);
        assertThat(range == null ? null : range.contentRange(10)).isEqualTo(contentRange);
    }

    @Test
    void everyRangeLiesWithinTheFile() {
        SplittableRandom random = new SplittableRandom(23);
        for (int run = 0; run < 2000; run++) {
            long size = random.nextInt(20);
            String header = "bytes=" + (random.nextBoolean() ? random.nextInt(25) : "") + "-"
                    + (random.nextBoolean() ? random.nextInt(25) : "");
            ByteRange range = ByteRange.parse(header, size);
            if (range != null) {
                assertThat(range.start()).as(header).isNotNegative();
                assertThat(range.length()).as(header).isBetween(0L, size - range.start());
            }
        }
    }
}
