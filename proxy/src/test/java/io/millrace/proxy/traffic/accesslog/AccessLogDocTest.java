package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import io.millrace.proxy.traffic.l4.udp.FlowEnd;
import io.millrace.proxy.traffic.listener.EntranceFailure;
import io.millrace.proxy.traffic.wire.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The manual lists every variable, JSON member and failure reason of the access log. */
final class AccessLogDocTest {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| (?!`failure` )([^|]*)");

    /** The expressions that give a reason as a string, not as an enum constant. */
    private static final Pattern REASON_EXPRESSION =
            Pattern.compile("(\\.failure\\([^)]*|= error\\(\\d+, \"[^\"]*\",[^)]*|\"malformed_http\\d\")");

    private static final Pattern WORD_LITERAL = Pattern.compile("\"([a-z0-9_]+)\"");

    @Test
    void listsEveryVariable() throws IOException {
        assertThat(firstColumn("ACCESS-LOG.md"))
                .containsAll(Stream.of(LogField.values()).map(LogField::word).toList());
    }

    @ParameterizedTest
    @EnumSource(Protocol.class)
    void listsExactlyTheJsonMembers(Protocol protocol) throws IOException {
        String name = word(protocol).replace('_', '-');
        Pattern members = Pattern.compile("(?m)^\\| (?:All|[^|\n]*`" + name + "`[^|]*) \\|(.*)");
        List<String> logged = LogFormat.of("json", protocol).parts().stream()
                .map(part -> part instanceof LogPart.Known known
                        ? known.field().word()
                        : ((LogPart.RequestField) part).name().replace('-', '_'))
                .toList();

        assertThat(find(members, read("ACCESS-LOG.md")).flatMap(cell -> find(CODE, cell)))
                .containsExactlyInAnyOrderElementsOf(logged);
    }

    @Test
    void listsExactlyTheFailureReasons() throws IOException {
        // Normal ends, and the faults that are logged as bad_answer or bad_body.
        Set<Enum<?>> neverLogged = Set.of(
                FlowEnd.IDLE,
                FlowEnd.ANSWERED,
                Refusal.BAD_STATUS_LINE,
                Refusal.BAD_CHUNK_SIZE,
                Refusal.BAD_CHUNK_EXTENSION,
                Refusal.CHUNK_EXTENSIONS_TOO_LARGE,
                Refusal.BAD_CHUNK_END,
                Refusal.WRONG_BODY_LENGTH,
                Refusal.TRAILERS_TOO_LARGE);
        Set<String> reasons = new TreeSet<>();
        Stream.<Enum<?>[]>of(
                        Failure.values(),
                        Refusal.values(),
                        EntranceFailure.values(),
                        ConnectionFailure.values(),
                        FlowEnd.values())
                .flatMap(Stream::of)
                .filter(reason -> !neverLogged.contains(reason))
                .forEach(reason -> reasons.add(word(reason)));
        try (Stream<Path> files = Files.walk(Path.of("src", "main", "java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                find(REASON_EXPRESSION, Files.readString(file))
                        .flatMap(expression -> find(WORD_LITERAL, expression))
                        .forEach(reasons::add);
            }
        }

        assertThat(firstColumn("FAILURES.md")).hasSameElementsAs(reasons);
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static List<String> firstColumn(String page) throws IOException {
        return find(FIRST_CELL, read(page)).flatMap(cell -> find(CODE, cell)).toList();
    }

    private static Stream<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }

    private static String read(String page) throws IOException {
        return Files.readString(Path.of("..", "docs", "operate", page));
    }
}
