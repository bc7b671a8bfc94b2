package io.millrace.proxy.feature.policy.errorpages;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.MediaTypes;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.config.value.WholeResponse;
import io.millrace.proxy.feature.policy.errorpages.ErrorPagesConfig.Page;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;

/** The value of {@code error-pages}: a mapping from statuses to files, which are read with the configuration. */
@NullMarked
final class ErrorPagesSpec implements ValueType<ErrorPagesConfig> {

    /** A page is written without backpressure, so it must be small. */
    private static final int MAX_KIBIBYTES = 256;

    private static final ScalarType<Integer> STATUS = Scalars.whole(400, 599);
    private static final Key<FileRef> FILE = Key.optional(
            "file",
            FileType.servable(),
            "none",
            "The page, at most 256 KiB: a body, whose media type follows the extension, or a whole response");
    private static final Key<String> TEXT = Key.optional(
            "text",
            Scalars.text("HTML, or a whole response", 65_536, "[^\\x00]+", text -> text),
            "none",
            "The page itself, in place of file");
    private static final Key<Boolean> BACKEND =
            Key.withDefault("backend", Scalars.bool(), "false", "Also replace backend responses with this status");
    private static final ShortForm<FileRef> PAGE = new ShortForm<>(new Section(List.of(FILE, TEXT, BACKEND)), FILE);

    @Override
    public @Nullable ErrorPagesConfig read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        Map<Integer, Page> pages = new HashMap<>();
        Set<Integer> seen = new HashSet<>();
        for (NodeTuple entry : ((MappingNode) node).getValue()) {
            Node key = entry.getKeyNode();
            Integer status = reading.tryVisit(key, path) ? STATUS.read(key, path, reading) : null;
            if (status != null && !seen.add(status)) {
                reading.refuse(Spot.of(key, path), new Refused("duplicate status", "once"), status.toString());
            } else if (status != null) {
                Page page = page(status, entry.getValueNode(), path + "." + status, reading);
                if (page != null) {
                    pages.put(status, page);
                }
            }
        }
        return new ErrorPagesConfig(pages);
    }

    private static @Nullable Page page(int status, Node node, String path, Reading reading) {
        Values page = PAGE.read(node, path, reading);
        if (page == null) {
            return null;
        }
        if (page.says(FILE) == page.says(TEXT)) {
            reading.refuse(
                    Spot.of(node, path),
                    page.says(FILE) ? "text beside file (expected: one of them)" : Section.missing(FILE));
            return null;
        }
        FileRef file = page.of(FILE);
        if (file == null && page.of(TEXT) == null) {
            return null;
        }
        String source = file == null ? "text" : file.toString();
        Spot spot = (file == null ? page.located(TEXT) : page.located(FILE)).spot();
        try {
            boolean first = file != null && !reading.pages().containsKey(file.path());
            byte[] content = file == null
                    ? page.of(TEXT).getBytes(StandardCharsets.UTF_8)
                    : reading.pages().computeIfAbsent(file.path(), name -> SecretFileType.bytes(name, MAX_KIBIBYTES));
            WholeResponse head = WholeResponse.parse(new String(content, StandardCharsets.ISO_8859_1));
            if (head == null) {
                String type = MediaTypes.of(file == null ? "page.html" : source);
                head = new WholeResponse(status, List.of(Map.entry("Content-Type", type)), 0);
                if (first && source.endsWith(".http")) {
                    reading.warn(
                            spot,
                            Refused.printable(source) + " is sent as " + type
                                    + ", because the extension sets the media type; rename it to .html, .json or .txt");
                }
            }
            return new Page(source, head, new ErrorPagesConfig.Content(content), Boolean.TRUE.equals(page.of(BACKEND)));
        } catch (IllegalArgumentException invalid) {
            reading.refuse(spot, Refused.printable(source + ": " + invalid.getMessage()));
            return null;
        }
    }

    @Override
    public String expected() {
        return "a mapping from statuses 400..599 to files";
    }

    @Override
    public Map<String, Object> schema() {
        return Map.of(
                "type", "object",
                "propertyNames", Map.of("pattern", "^[45][0-9][0-9]$"),
                "additionalProperties", PAGE.schema());
    }

    @Override
    public Section section() {
        return PAGE.section();
    }

    @Override
    public String pathSuffix() {
        return ".STATUS";
    }
}
