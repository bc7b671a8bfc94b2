package io.millrace.proxy.config.include;

import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.YamlEncoding;
import io.millrace.proxy.config.schema.YamlTree;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.IncludeSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * A main file and its includes as one YAML tree. Each node keeps its own file and line.
 *
 * @param root null if a file cannot be read, parsed or merged, because further checks would report false problems
 * @param patterns as the main file lists them, with variables expanded
 */
@NullMarked
public record ConfigDocument(@Nullable Node root, List<Located<String>> patterns, List<IncludedFile> included) {

    /**
     * Parses and merges the files.
     *
     * @param kept the included files of an earlier reading; null to read them from disk
     */
    public static ConfigDocument parse(byte[] main, @Nullable List<IncludedFile> kept, Reading reading) {
        reading.notePrivate(Path.of(reading.currentFile()));
        Node root = parseFile(main, ConfigSpec.ROOT, reading);
        TreeEditor editor = new TreeEditor(reading);
        Node include = root == null ? null : editor.get(root, IncludeSpec.KEY.name());
        if (root == null || include == null) {
            return new ConfigDocument(root, List.of(), List.of());
        }
        List<Located<String>> patterns = CrossChecks.present(Objects.requireNonNullElse(
                IncludeSpec.KEY.type().read(include, IncludeSpec.KEY.name(), reading), List.of()));
        List<IncludedFile> files = kept == null ? new IncludePatterns(patterns, reading).read(main.length) : kept;
        if (!reading.clean()) {
            return new ConfigDocument(null, patterns, files);
        }
        patterns.forEach(pattern -> reading.noteIncludePattern(pattern.value()));
        List<Node> roots = new ArrayList<>();
        for (IncludedFile file : files) {
            reading.notePrivate(reading.beside(file.name()));
            reading.inFile(
                            IncludePatterns.label(file.name(), reading),
                            () -> Optional.ofNullable(parseFile(file.bytes(), null, reading)))
                    .ifPresent(roots::add);
        }
        Node merged = reading.clean() ? new FileMerger(editor, reading).merge(root, roots) : null;
        ConfigDocument document = new ConfigDocument(reading.clean() ? merged : null, patterns, files);
        if (merged != null && !reading.clean()) {
            document.refuseFalseSpaces(main, reading);
        }
        return document;
    }

    private static @Nullable Node parseFile(byte[] bytes, @Nullable Section expected, Reading reading) {
        String text = YamlEncoding.decode(bytes, reading);
        return text == null ? null : YamlTree.parseOrNull(text, expected, reading);
    }

    /** Points out invisible characters in the files that have problems, which they may have caused. */
    public void refuseFalseSpaces(byte[] main, Reading reading) {
        refuseFalseSpace(main, reading);
        for (IncludedFile file : included) {
            reading.inFile(IncludePatterns.label(file.name(), reading), () -> refuseFalseSpace(file.bytes(), reading));
        }
    }

    private static boolean refuseFalseSpace(byte[] bytes, Reading reading) {
        return reading.problems().stream().anyMatch(problem -> problem.file().equals(reading.currentFile()))
                && YamlTree.refuseFalseSpace(YamlEncoding.decode(bytes, reading), reading);
    }
}
