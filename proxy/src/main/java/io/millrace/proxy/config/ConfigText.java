package io.millrace.proxy.config;

import io.millrace.proxy.config.include.ConfigDocument;
import io.millrace.proxy.config.include.IncludePatterns;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.config.schema.ConfigFile;
import io.millrace.proxy.config.schema.FileText;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Outline;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionCache;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.AccessFiles;
import io.millrace.proxy.config.value.Sha256;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * The text of a valid configuration, for those who are to see what runs.
 *
 * <p>Threading: immutable. Why the text is kept: the file may have changed since.
 */
public final class ConfigText {

    /** What stands in place of a secret. */
    public static final String HIDDEN = "***";

    private final String file;
    private final FileText text;
    private final String mainSha256;
    private final List<Located<String>> patterns;
    private final List<IncludedFile> included;
    private final List<AccessFile> accessFiles;
    private final Map<String, String> environment;
    private final SectionCache sections;
    /** Computed on first use. */
    private String sha256;

    /** @param mainSha256 of {@code text}; null to compute it on first use */
    ConfigText(
            String file,
            FileText text,
            String mainSha256,
            ConfigDocument document,
            List<AccessFile> accessFiles,
            Map<String, String> environment,
            SectionCache sections) {
        this.sections = sections;
        this.file = file;
        this.text = text;
        this.mainSha256 = mainSha256;
        this.patterns = document.patterns();
        this.included = document.included();
        this.accessFiles = accessFiles;
        this.environment = environment;
    }

    /** Shared with the texts that are read after this one. */
    SectionCache sections() {
        return sections;
    }

    /** The file as the user called it. */
    public String file() {
        return file;
    }

    /** The file's content, with its secrets. */
    public byte[] bytes() {
        return text.bytes();
    }

    /** The included files in their order, with their secrets. */
    public List<IncludedFile> included() {
        return included;
    }

    /** The files of {@code allow-file} and {@code deny-file}. They count as text, so a rollback returns to them. */
    public List<AccessFile> accessFiles() {
        return accessFiles;
    }

    /** The {@link #accessFiles} in the form that {@link ConfigReader#readKept} takes. */
    public List<IncludedFile> keptAccessFiles() {
        return accessFiles.stream()
                .map(each -> new IncludedFile(each.path().toString(), each.bytes()))
                .toList();
    }

    /**
     * The SHA-256 of a lone file as {@code sha256sum} prints it. It also covers included files with their names, and
     * access files.
     */
    public String sha256() {
        String known = sha256;
        if (known == null) {
            known = hash(mainSha256 == null ? HexFormat.of().formatHex(Sha256.of(text.parts())) : mainSha256, included);
            sha256 = known;
        }
        return known;
    }

    private String hash(String main, List<IncludedFile> included) {
        StringBuilder hashes = new StringBuilder(main);
        included.forEach(each ->
                hashes.append(Sha256.hex(each.bytes())).append(each.name()).append('\0'));
        accessFiles.forEach(each -> hashes.append(each.sha256()));
        return included.isEmpty() && accessFiles.isEmpty()
                ? hashes.toString()
                : Sha256.hex(hashes.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** The files that its {@code include} matches now; null if that has a problem. */
    public List<Path> includedOnDiskOrNull() {
        Reading reading = new Reading(file, environment);
        List<Path> paths = new IncludePatterns(patterns, reading).paths();
        return reading.clean() ? paths : null;
    }

    /** Whether a reload would read the same text. Nothing is parsed: an unchanged main file has the same patterns. */
    public boolean isOnDisk(Path main) {
        Reading reading = new Reading(main.toString(), environment);
        byte[] bytes = ConfigFile.bytesOrNull(main, reading);
        return bytes != null
                && bytes.length == text.length()
                && sha256().equals(hash(Sha256.hex(bytes), new IncludePatterns(patterns, reading).read(bytes.length)))
                && reading.clean()
                && accessFiles.stream().allMatch(AccessFiles::isOnDisk);
    }

    /** Where the routes of each listener are written, by its name. Empty unless there are included files. */
    public Map<String, List<Spot>> routeSpots() {
        if (included.isEmpty()) {
            return Map.of();
        }
        Reading reading = new Reading(file, environment);
        Values root = ConfigSpec.read(parse(reading), reading);
        return root.items(ConfigSpec.LISTENERS).stream()
                .map(Located::value)
                .collect(Collectors.toMap(
                        listener -> listener.of(ListenerSpec.NAME),
                        listener -> listener.items(ListenerSpec.ROUTES).stream()
                                .map(Located::spot)
                                .toList()));
    }

    /**
     * What the file says, as maps, lists, text, numbers and truth values, with {@value #HIDDEN} for each secret.
     *
     * <p>Includes, merge keys and variables are resolved. Top-level {@code x-} keys are left out: nothing has checked them for
     * secrets or for aliases without end.
     *
     * <p>Why not the text itself: comments may hold anything, former passwords too.
     */
    public Map<String, Object> withoutSecrets() {
        return tree(secret -> HIDDEN);
    }

    /** As {@link #withoutSecrets}, but a secret only prints as {@value #HIDDEN}, and equals only the same secret. */
    public Map<String, Object> forComparison() {
        return tree(secret -> new Masked(content(secret)));
    }

    private record Masked(Object content) {
        @Override
        public String toString() {
            return HIDDEN;
        }
    }

    private static Object content(Node node) {
        if (node instanceof MappingNode map) {
            return map.getValue().stream()
                    .map(entry -> Map.entry(content(entry.getKeyNode()), content(entry.getValueNode())))
                    .toList();
        }
        return node instanceof SequenceNode list
                ? list.getValue().stream().map(ConfigText::content).toList()
                : ((ScalarNode) node).getValue();
    }

    private Node parse(Reading reading) {
        AccessFiles.reuse(reading, accessFiles);
        return ConfigDocument.parse(Outline.of(text.bytes(), reading), included, reading)
                .root();
    }

    private Map<String, Object> tree(Function<Node, Object> mask) {
        Reading reading = new Reading(file, environment);
        Node root = parse(reading);
        ConfigSpec.read(root, reading);
        List<NodeTuple> entries = ((MappingNode) root).getValue();
        return shown(
                entries.stream().filter(entry -> !Section.isExtension(entry)).toList(), reading, mask);
    }

    private static Map<String, Object> shown(List<NodeTuple> entries, Reading reading, Function<Node, Object> mask) {
        reading.pace();
        Map<String, Object> map = new LinkedHashMap<>();
        for (NodeTuple entry : entries) {
            map.put(((ScalarNode) entry.getKeyNode()).getValue(), shown(entry.getValueNode(), reading, mask));
        }
        return map;
    }

    private static Object shown(Node node, Reading reading, Function<Node, Object> mask) {
        if (reading.hidden(node)) {
            return mask.apply(node);
        }
        if (node instanceof MappingNode map) {
            return shown(map.getValue(), reading, mask);
        }
        if (node instanceof SequenceNode list) {
            List<Object> items = new ArrayList<>();
            list.getValue().forEach(item -> items.add(shown(item, reading, mask)));
            return items;
        }
        return reading.shown((ScalarNode) node);
    }
}
