package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A source that a web page, a chat or an editor has damaged is refused with the line and the character. */
@NullMarked
final class PastedSourceTest {
    private static final String NGINX = """
            server {
                listen 80;
                add_header X-Frame-Options DENY;
                location /admin { return 403; }
                location / { proxy_buffering off; proxy_pass http://10.0.0.1; }
            }
            """;
    private static final String HAPROXY = """
            listen web
                mode http
                bind :80
                acl admin path_beg /admin
                http-request deny if admin
                http-response set-header X-Frame-Options DENY
                server a 10.0.0.1:80
            """;
    private static final String KEEPALIVED = """
            virtual_server 192.0.2.10 80 {
                lb_algo rr
                lb_kind DR
                real_server 10.0.0.1 80 {
                    weight 2
                }
            }
            """;

    private final Path directory;

    PastedSourceTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private String report(String source) throws IOException {
        try {
            ImportResult result = Imports.of(directory, "lb", source);
            return result.yaml().contains("unresolved-import") ? Imports.report(result) : "accepted";
        } catch (ImportException refused) {
            return String.valueOf(refused.getMessage());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY, KEEPALIVED})
    void aLookAlikeInAnyWordIsNamed(String source) throws IOException {
        assertThat(report(source)).isEqualTo("accepted");
        long seed = 119;
        Random random = new Random(seed);
        // The first line opens the section that all others need.
        int start = source.indexOf('\n');
        for (int tried = 0; tried < 15; ) {
            int at = random.nextInt(start, source.length());
            if (Character.isLetterOrDigit(source.charAt(at))) {
                char character = "\u00a0\u200b“’–".charAt(tried++ % 5);
                String before = source.substring(0, at + 1);
                String damaged = before + character + source.substring(at + 1);

                assertThat(report(damaged))
                        .as("seed %d: %s", seed, damaged)
                        .containsPattern(
                                "lb:%d\\b.*U\\+%04X".formatted(before.lines().count(), (int) character));
            }
        }
    }

    @Test
    void quotesAndCommentsMayHoldThem() throws IOException {
        assertThat(report(NGINX.replace("return 403; }", "return 403 \"Sorry – we’re\u00a0closed\"; } # don’t")))
                .isEqualTo("accepted");
        assertThat(report(KEEPALIVED.replace("weight 2", "weight 2 ! don’t"))).isEqualTo("accepted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"{\\\"error\\\": \\\"We’re closed\\\"}\"", "'L\\'accès est fermé\u00a0!'"})
    void anEscapedQuoteDoesNotEndTheQuotes(String body) throws IOException {
        assertThat(report(NGINX.replace("return 403", "return 403 " + body))).isEqualTo("accepted");
    }

    @Test
    void theSyntaxIsDetectedDespiteThem() throws IOException {
        assertThat(report(NGINX.replace(' ', '\u00a0'))).contains("lb:1: no-break space U+00A0");
    }

    @Test
    void aLegacyCodePageIsRefusedInAValueButNotInAComment() throws IOException, ImportException {
        String source = "# Büro\n" + NGINX.replace("return 403", "return 403 'Büro'");
        Path file = Files.writeString(directory.resolve("lb"), source, StandardCharsets.ISO_8859_1);

        ImportResult result = Importer.run(List.of(file), null, Map.of());

        assertThat(result.report().refused()).isOne();
        assertThat(Imports.report(result)).contains("lb:5 return: a byte that is not UTF-8");
    }
}
