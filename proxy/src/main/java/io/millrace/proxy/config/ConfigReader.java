package io.millrace.proxy.config;

import io.millrace.proxy.config.include.ConfigDocument;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.config.schema.ConfigFile;
import io.millrace.proxy.config.schema.FileLimits;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.schema.Outline;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.SectionCache;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.LogSpec;
import io.millrace.proxy.config.spec.TlsSpec;
import io.millrace.proxy.config.value.AccessFiles;
import io.millrace.proxy.config.value.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * The strict way from a file to a {@link Config}: everything that is wrong is reported at once, nothing is guessed.
 *
 * <p>Only a file that is not YAML ends at its first problem, since what follows cannot be told.
 *
 * <p>Limits: the size and the values in {@link FileLimits}, 32 levels, and the numbers of listeners, routes, pools and
 * endpoints in {@link ConfigSpec}; what lies above is a problem, found before memory or time
 * is spent on it. At most 100 problems are listed.
 *
 * <p>Errors: never thrown, always a value.
 */
public final class ConfigReader {
    private ConfigReader() {}

    /** What came of a reading. */
    public sealed interface Result {}

    /**
     * A configuration without a problem.
     *
     * @param warnings values that are accepted but probably do not do what the user meant, in the order of the file
     */
    public record Valid(Config config, ConfigText text, List<ConfigProblem> warnings) implements Result {

        public Valid {
            warnings = List.copyOf(warnings);
        }
    }

    /**
     * Everything that is wrong with a file.
     *
     * @param problems at least one, in the order of the file; a last one counts those that were left out
     * @param files that it names nevertheless, which nobody has looked at yet
     * @param log the log settings as far as they could be read, so that the problems are reported in that format
     * @param sha256 as {@link ConfigText#sha256}; null if the text could not be parsed
     * @param stateDir as {@link NodeConfig#stateDir}, as far as it could be read
     */
    public record Invalid(List<ConfigProblem> problems, NamedFiles files, LogConfig log, String sha256, Path stateDir)
            implements Result {
        public Invalid(List<ConfigProblem> problems) {
            this(problems, NamedFiles.NONE, LogConfig.DEFAULT, null, null);
        }

        public Invalid {
            problems = List.copyOf(problems);
        }
    }

    /** The configuration in a file, which is called in problems what the user called it. */
    public static Result readFile(Path file) {
        return readFile(file, new SectionCache(), () -> {});
    }

    /**
     * The same result as {@link #readFile(Path)}, at the cost of what has changed since the last valid reading.
     * Unchanged routes, pools and certificates are the same objects.
     *
     * @param pacer runs between small steps, and may wait
     */
    public static Result rereadFile(Path file, Valid running, Runnable pacer) {
        return readFile(file, running.text().sections(), pacer);
    }

    private static Result readFile(Path file, SectionCache sections, Runnable pacer) {
        return read(
                file.toString(),
                (reading, pass) -> ConfigFile.contentOrNull(file, reading, pass::buffer),
                null,
                System.getenv(),
                sections,
                pacer);
    }

    /** The configuration in UTF-8, or in UTF-16 with a byte order mark. */
    public static Result read(String fileName, byte[] bytes) {
        return read(fileName, bytes, System.getenv());
    }

    static Result read(String fileName, byte[] bytes, Map<String, String> environment) {
        return read(fileName, (_, _) -> ByteBuffer.wrap(bytes), null, environment, new SectionCache(), () -> {});
    }

    /**
     * A configuration that was read before, with the included files and the access files as they were then.
     *
     * @param accessFilesOrNull null in what an earlier release has kept
     */
    public static Result readKept(
            String fileName, byte[] bytes, List<IncludedFile> included, List<IncludedFile> accessFilesOrNull) {
        Map<Path, byte[]> contents = Stream.ofNullable(accessFilesOrNull)
                .flatMap(List::stream)
                .collect(Collectors.toMap(file -> Path.of(file.name()), IncludedFile::bytes));
        BiFunction<Reading, SectionCache.Pass, ByteBuffer> content = (reading, _) -> {
            AccessFiles.substitute(reading, contents);
            return ByteBuffer.wrap(bytes);
        };
        return read(fileName, content, included, System.getenv(), new SectionCache(), () -> {});
    }

    /** The configuration in a text. */
    public static Result read(String fileName, String text) {
        return read(fileName, text.getBytes(StandardCharsets.UTF_8));
    }

    private static Result read(
            String fileName,
            BiFunction<Reading, SectionCache.Pass, ByteBuffer> contentOrNull,
            List<IncludedFile> keptOrNull,
            Map<String, String> environment,
            SectionCache sections,
            Runnable pacer) {
        return sections.use(fileName, pass -> {
            try {
                Reading reading = new Reading(fileName, environment, pass, pacer);
                ByteBuffer content = contentOrNull.apply(reading, pass);
                if (content == null) {
                    return new Invalid(reading.problems());
                }
                Outline main = Outline.of(content.array(), content.limit(), reading);
                // A reload needs the digest, which takes longer in pieces. A start may never need it.
                String sha256 = pass.isFirst() ? null : Sha256.hex(content.array(), content.limit());
                Result result = read(
                        main,
                        keptOrNull,
                        reading,
                        document -> new ConfigText(
                                fileName,
                                main.text(),
                                sha256,
                                document,
                                AccessFiles.finish(reading),
                                environment,
                                sections));
                if (result instanceof Valid) {
                    pass.commit();
                }
                return result;
            } catch (HeapRoom.FullException full) {
                return new Invalid(List.of(new ConfigProblem(fileName, 0, 0, "", full.getMessage())));
            }
        });
    }

    static Result read(
            Outline main, List<IncludedFile> keptOrNull, Reading reading, Function<ConfigDocument, ConfigText> text) {
        ConfigDocument document = ConfigDocument.parse(main, keptOrNull, reading);
        Node root = document.root();
        Values values = root == null ? null : ConfigSpec.read(root, reading);
        if (values != null) {
            ConfigSpec.checkRequired(values, Spot.of(root, ""), reading);
            CrossChecks.check(values, reading);
        }
        if (root != null && !reading.clean()) {
            document.refuseFalseSpaces(main.text(), reading);
        }
        if (reading.clean()) {
            ConfigText kept = text.apply(document);
            return new Valid(ConfigSpec.build(values, reading), kept, reading.warnings());
        }
        return values == null
                ? new Invalid(reading.problems())
                : new Invalid(
                        reading.problems(),
                        TlsSpec.namedFiles(values),
                        LogSpec.build(values.of(ConfigSpec.LOG)),
                        text.apply(document).sha256(),
                        ConfigSpec.stateDirOrNull(values));
    }
}
