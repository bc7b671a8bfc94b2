package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class EntityTagsTest {

    private static String text(Random random, String... pieces) {
        return random.ints(random.nextInt(6), 0, pieces.length)
                .mapToObj(i -> pieces[i])
                .collect(Collectors.joining());
    }

    @Test
    void restoresTheCompressedTagsOfAListAndNoOthers() {
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            StringBuilder own = new StringBuilder();
            StringBuilder sent = new StringBuilder();
            for (int count = random.nextInt(4); count > 0; count--) {
                String tag = random.nextInt(4) == 0
                        ? "b" + text(random, "a", "-")
                        : '"' + text(random, "a", ",", " ", "W/", "-gzip", "[") + '"';
                String before = List.of(",", ", ", "]) ([").get(random.nextInt(3));
                int kind = random.nextInt(4);
                String compressed = EntityTags.compressed(tag);
                own.append(before).append(kind == 0 ? "W/" + tag : tag);
                sent.append(before)
                        .append(List.of("W/" + tag, tag, compressed, compressed.substring(2))
                                .get(kind));
            }
            assertThat(EntityTags.restore(sent.toString())).as("seed %d", seed).isEqualTo(own.toString());
        }
    }

    @Test
    void malformedValuesLoseOnlySuffixesAndWeakMarks() {
        for (int seed = 0; seed < 2000; seed++) {
            String value = text(new Random(seed), "\"", "W/", "-millrace1", "a", ",");
            assertThat(EntityTags.restore(value).replace("W/", ""))
                    .as("seed %d", seed)
                    .isEqualTo(value.replace("W/", "").replace("-millrace1", ""));
        }
    }
}
