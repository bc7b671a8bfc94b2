package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.bench.compare.fixture.OrdersJson;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

class ContentStudyTest {
    private static final ContentStudy HIT = new ContentStudy("hit", "", Door.CACHE, "8k");
    private static final ContentStudy GZIP = new ContentStudy("gzip", "", Door.COMPRESSION, "a", ContentStudy.GZIP);

    @Test
    void unfinishedResponsesMayAddToTheBodyBytes() {
        assertThat(errors(HIT, 1_000_000, 0)).isEmpty();
        assertThat(errors(HIT, 1_064_000, 0)).isEmpty();
    }

    @Test
    void bodiesOfAnotherSizeAreErrors() {
        assertThat(errors(HIT, 999_999, 0)).containsOnlyKeys("wrong size");
        assertThat(errors(GZIP, 990_000, 0)).isEmpty();
        assertThat(errors(GZIP, 5_000_000, 0)).containsOnlyKeys("wrong size");
    }

    @Test
    void cacheMissesAreErrors() {
        assertThat(errors(HIT, 1_000_000, 3)).isEqualTo(Map.of("cache miss", 3L));
    }

    @Test
    void theCompressedBodyIsThirtyKilobytesOfJson() throws Exception {
        String text = OrdersJson.text();

        assertThat(text).hasSizeBetween(30_000, 31_000).isEqualTo(OrdersJson.text());
        assertThat(new ObjectMapper().readTree(text).get("orders")).hasSizeGreaterThan(50);
    }

    /** The errors of a run of 1,000 responses whose sample had 1,000 bytes. */
    private static Map<String, Long> errors(ContentStudy study, long bodyBytes, long misses) {
        String output = """
                requests: 1000 total, 1064 started, 1000 done, 1000 succeeded, 0 failed, 0 errored, 0 timeout
                traffic: 9MB (9000000) total, 1KB (1000) headers (space savings 0.00%%), 1MB (%s) data
                """.formatted(bodyBytes);
        return study.checked(output, 1, 1000, misses).errors();
    }
}
