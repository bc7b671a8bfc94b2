package io.millrace.proxy.traffic.policy;

import static io.millrace.proxy.traffic.policy.ContentCoding.BROTLI;
import static io.millrace.proxy.traffic.policy.ContentCoding.GZIP;
import static io.millrace.proxy.traffic.policy.ContentCoding.ZSTD;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The negotiation of a content coding. */
final class AcceptedEncodingsTest {

    private static final List<ContentCoding> ALL = List.of(ZSTD, BROTLI, GZIP);

    /** A tilde starts another header line. */
    private static ContentCoding best(String header, List<ContentCoding> offered) {
        String lines = ("~" + header).replace("~", "\r\nAccept-Encoding: ");
        byte[] bytes = ("GET / HTTP/1.1\r\nHost: a\r\nAccept: zstd" + lines + "\r\n\r\n").getBytes(ISO_8859_1);
        RequestHead head = new RequestHead(new HeadRules(4096, 100, 20, HeadRules.UnderscoreNames.DROP));
        head.feed(bytes, 0, bytes.length);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        return AcceptedEncodings.best(head, offered);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            gzip, deflate, br, zstd     | ZSTD
            gzip, deflate, br           | BROTLI
            gzip~br                     | BROTLI
            br;q=0.4, GZIP ; Q=0.5      | GZIP
            *                           | ZSTD
            *;q=0.5, gzip               | GZIP
            *, zstd;q=0.000             | BROTLI
            x-gzip                      | GZIP
            gzip;q=.2                   | GZIP
            gzip;q=1.0000               | GZIP
            gzip;q=0.001, identity;q=0  | GZIP
            gzip, identity              | GZIP
            ''                          |
            identity                    |
            brotli, gzipped             |
            gzip;q=0                    |
            *;q=0                       |
            gzip;q=0.5, identity        |
            gzip;q=high                 |
            gzip;q=NaN                  |
            gzip;q=1.5                  |
            gzip;q=10                   |
            gzip;q=                     |
            gzip;                       |
            """)
    void negotiates(String header, ContentCoding expected) {
        assertThat(best(header, ALL)).isEqualTo(expected);
    }

    @Test
    void agreesWithAModel() {
        List<String> names = List.of("zstd", "br", "gzip", "*", "identity", "deflate");
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            Map<String, Integer> weights = new HashMap<>();
            StringBuilder header = new StringBuilder();
            for (int items = random.nextInt(6); items > 0; items--) {
                String name = names.get(random.nextInt(names.size()));
                int weight = random.nextBoolean() ? 500 * random.nextInt(3) : random.nextInt(1001);
                weights.put(name, weight);
                header.append(random.nextBoolean() ? name : name.toUpperCase(Locale.ROOT));
                if (weight < 1000 || random.nextBoolean()) {
                    header.append(random.nextBoolean() ? ";q=" : " ;\tQ=").append(weight / 1000.0);
                }
                header.append(List.of(",", " , ", ",,", "~").get(random.nextInt(4)));
            }
            List<ContentCoding> shuffled = new ArrayList<>(ALL);
            Collections.shuffle(shuffled, random);
            List<ContentCoding> offered = shuffled.subList(0, random.nextInt(4));
            assertThat(best(header.toString(), offered))
                    .as("seed %d: %s of %s", seed, header, offered)
                    .isEqualTo(model(weights, offered));
        }
    }

    private static ContentCoding model(Map<String, Integer> weights, List<ContentCoding> offered) {
        for (int weight = 1000; weight >= Math.max(1, weights.getOrDefault("identity", 0)); weight--) {
            for (ContentCoding coding : offered) {
                if (weights.getOrDefault(coding.token(), weights.getOrDefault("*", 0)) == weight) {
                    return coding;
                }
            }
        }
        return null;
    }

    @Test
    void anExplicitRefusalWinsAmidAnyOtherText() {
        List<String> pieces = List.of("gzip", "*", "identity", ";", "q=", "1", "0", ".", ",", " ", "-", "~", "é");
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            StringBuilder header = new StringBuilder();
            random.ints(random.nextInt(10), 0, pieces.size()).forEach(index -> header.append(pieces.get(index)));
            assertThat(best(header + ",gzip;q=0", List.of(GZIP)))
                    .as("seed %d: %s", seed, header)
                    .isNull();
        }
    }
}
