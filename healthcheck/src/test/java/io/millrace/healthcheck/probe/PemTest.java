package io.millrace.healthcheck.probe;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class PemTest {
    private static final Pattern MODEL = Pattern.compile(
            "(?:^|(?<=-----))[ \\t]*-----BEGIN ([A-Z0-9 ]{1,64})-----(.*?)(?:-----END ([A-Z0-9 ]{1,64})|-----|\\z)",
            Pattern.MULTILINE | Pattern.DOTALL);

    private static final List<String> PIECES = List.of(
            "-----BEGIN A-----\nQUJD\n-----END A-----",
            "-----BEGIN B-----\r\n QUJD\r\nREVG\r\n-----END B-----\r\n",
            "-----BEGIN A-----",
            "-----END A-----",
            "-----END B",
            "-----",
            "-",
            "\n",
            "\n",
            " ",
            "QUJD");

    @Test
    void blocksAndErrorsAreThoseOfTheGrammar() {
        SplittableRandom random = new SplittableRandom(7468);
        for (int round = 0; round < 3000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(7), 0, PIECES.size()).forEach(piece -> text.append(PIECES.get(piece)));
            assertThat(read(text.toString())).as("%s", text).isEqualTo(model(text.toString()));
        }
    }

    private static List<String> read(String text) {
        try {
            return Pem.blocks(text.getBytes(StandardCharsets.US_ASCII)).stream()
                    .map(block -> describe(block.label(), block.content()))
                    .toList();
        } catch (CertificateException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    private static List<String> model(String text) {
        List<String> blocks = new ArrayList<>();
        for (Matcher found = MODEL.matcher(text); found.find(); ) {
            String label = found.group(1);
            String end = found.group(3);
            if (!label.equals(end)) {
                return refusal(label, end == null ? "has no end" : "ends as " + end);
            }
            try {
                blocks.add(describe(
                        label, Base64.getDecoder().decode(found.group(2).replaceAll("\\s", ""))));
            } catch (IllegalArgumentException e) {
                return refusal(label, "is not base64");
            }
        }
        return blocks;
    }

    private static List<String> refusal(String label, String why) {
        return List.of("the block " + label + " " + why + " (expected: PEM)");
    }

    private static String describe(String label, byte[] content) {
        return label + ": " + new String(content, StandardCharsets.US_ASCII);
    }
}
