package io.millrace.proxy.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.schema.JsonSchema;

/** The shortcuts for large files give the same results as the patterns that they avoid. */
final class QuickParsingTest {

    private static List<String> words(List<String> pieces, String separator) {
        SplittableRandom random = new SplittableRandom(1);
        return Stream.generate(() -> random.ints(random.nextInt(6), 0, pieces.size())
                        .mapToObj(pieces::get)
                        .collect(Collectors.joining(separator)))
                .limit(10_000)
                .toList();
    }

    @Test
    void wordsGetTheTagsOfTheJsonSchema() {
        ScalarResolver quick = new QuickJsonSchema().getScalarResolver();
        ScalarResolver standard = new JsonSchema().getScalarResolver();
        assertThat(words(List.of("true", "false", "null", "0", "1", ".", "-", "e", ":", "inf", "nan", "${a}"), ""))
                .allMatch(word -> quick.resolve(word, true).equals(standard.resolve(word, true)));
    }

    @Test
    void anIpv4AddressHasFourOctetsWithoutLeadingZeros() {
        String octet = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
        Pattern valid = Pattern.compile(octet + "(\\." + octet + "){3}");
        List<String> words = words(List.of("0", "7", "10", "255", "256", "01", "", "1x", "4294967297"), ".");
        assertThat(words).anyMatch(valid.asMatchPredicate()).allMatch(word -> {
            InetAddress address = IpLiteral.parseOrNull(word);
            return valid.matcher(word).matches() ? address.getHostAddress().equals(word) : address == null;
        });
    }
}
