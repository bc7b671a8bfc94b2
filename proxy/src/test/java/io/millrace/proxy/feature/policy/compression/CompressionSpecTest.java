package io.millrace.proxy.feature.policy.compression;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteMistakes;
import io.millrace.proxy.traffic.policy.ContentCoding;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The explanation of {@code compression}, and the reports of mistakes in it. */
final class CompressionSpecTest {

    @TempDir
    private Path directory;

    @Test
    void explainsTheEncodingsInOrder() {
        CompressionConfig config =
                new CompressionConfig(List.of(ContentCoding.BROTLI, ContentCoding.GZIP), List.of("text/*"), 256, 3);
        assertThat(config.describe()).isEqualTo("compression: br, gzip at level 3 from 256 bytes for text/*");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pool: a, compression: { types: [ json ] }            | json      | a media type
            pool: a, compression: { level: 10 }                  | 10        | 1..9
            pool: a, compression: { encodings: [ gzip, lz4 ] }   | lz4       | zstd
            pool: a, compression: { encodings: [] }              | []        | zstd, br, gzip
            pool: a, compression: brotli                         | brotli    | off
            """)
    void reportsLineAndColumn(String route, String culprit, String message) {
        RouteMistakes.assertReported(directory, route, culprit, message);
    }
}
