package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.config.RouteMistakes;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mistakes in {@code compression} are reported at their place. */
final class CompressionSpecTest {

    @TempDir
    private Path directory;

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
