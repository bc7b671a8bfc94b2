package io.millrace.proxy.config.include;

import io.millrace.proxy.config.schema.FileText;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Outline;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.YamlEncoding;
import io.millrace.proxy.config.schema.YamlTree;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.IncludeSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
    private static final IncludedFile[] NO_FILES = {};

    /**
     * Parses and merges the files.
     *
     * @param kept the included files of an earlier reading; null to read them from disk
     */
    public static ConfigDocument parse(Outline main, @Nullable List<IncludedFile> kept, Reading reading) {
        reading.notePrivate(Path.of(reading.currentFile()));
        Node root = YamlTree.parseOrNull(main, ConfigSpec.ROOT, reading);
        TreeEditor editor = new TreeEditor(reading);
        Node include = root == null ? null : editor.get(root, IncludeSpec.KEY.name());
        if (root == null || include == null) {
            return new ConfigDocument(root, List.of(), List.of());
        }
        List<Located<String>> patterns = CrossChecks.present(Objects.requireNonNullElse(
                IncludeSpec.KEY.type().read(include, IncludeSpec.KEY.name(), reading), List.of()));
        List<IncludedFile> files = kept == null
                ? new IncludePatterns(patterns, reading).read(main.text().length())
                : kept;
        files = sharingUnchanged(files, reading);
        if (!reading.clean()) {
            return new ConfigDocument(null, patterns, files);
        }
        patterns.forEach(pattern -> reading.noteIncludePattern(pattern.value()));
        List<Node> roots = new ArrayList<>();
        for (IncludedFile file : files) {
            reading.notePrivate(reading.beside(file.name()));
            reading.inFile(
                            IncludePatterns.label(file.name(), reading),
                            () -> Optional.ofNullable(
                                    YamlTree.parseOrNull(Outline.of(file.bytes(), reading), null, reading)))
                    .ifPresent(roots::add);
        }
        Node merged = reading.clean() ? new FileMerger(editor, reading).merge(root, roots) : null;
        ConfigDocument document = new ConfigDocument(reading.clean() ? merged : null, patterns, files);
        if (merged != null && !reading.clean()) {
            document.refuseFalseSpaces(main.text(), reading);
        }
        return document;
    }

    /** The files with the objects of the last valid reading for those that are unchanged. */
    private static List<IncludedFile> sharingUnchanged(List<IncludedFile> files, Reading reading) {
        Map<String, IncludedFile> before = new HashMap<>();
        for (IncludedFile file : Objects.requireNonNullElse(reading.noteOrNull(IncludedFile[].class), NO_FILES)) {
            before.put(file.name(), file);
        }
        IncludedFile[] shared = files.toArray(NO_FILES);
        for (int i = 0; i < shared.length; i++) {
            IncludedFile known = before.get(shared[i].name());
            if (known != null && Arrays.equals(known.bytes(), shared[i].bytes())) {
                shared[i] = known;
            }
        }
        reading.leaveNote(IncludedFile[].class, shared);
        return List.of(shared);
    }

    /** Points out invisible characters in the files that have problems, which they may have caused. */
    public void refuseFalseSpaces(FileText main, Reading reading) {
        refuseFalseSpace(main.bytes(), reading);
        for (IncludedFile file : included) {
            reading.inFile(IncludePatterns.label(file.name(), reading), () -> refuseFalseSpace(file.bytes(), reading));
        }
    }

    private static boolean refuseFalseSpace(byte[] bytes, Reading reading) {
        return reading.problems().stream().anyMatch(problem -> problem.file().equals(reading.currentFile()))
                && YamlTree.refuseFalseSpace(YamlEncoding.decode(bytes, reading), reading);
    }
}
