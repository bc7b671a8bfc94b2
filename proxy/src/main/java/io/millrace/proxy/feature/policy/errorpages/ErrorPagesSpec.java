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
import io.millrace.proxy.feature.policy.errorpages.ErrorPagesConfig.Page;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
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

    private static final Pattern STATUS_LINE = Pattern.compile("\\x{FEFF}?\\s*HTTP/[0-9.]+ +[0-9]{3}");
    private static final ScalarType<Integer> STATUS = Scalars.whole(400, 599);
    private static final Key<FileRef> FILE =
            Key.required("file", new FileType(), "The page, at most 256 KiB. Its extension sets the media type");
    private static final Key<Boolean> BACKEND =
            Key.withDefault("backend", Scalars.bool(), "false", "Also replace backend responses with this status");
    private static final ShortForm<FileRef> PAGE = new ShortForm<>(new Section(List.of(FILE, BACKEND)), FILE);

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
                Page page = page(entry.getValueNode(), path + "." + status, reading);
                if (page != null) {
                    pages.put(status, page);
                }
            }
        }
        return new ErrorPagesConfig(pages);
    }

    private static @Nullable Page page(Node node, String path, Reading reading) {
        Values page = PAGE.read(node, path, reading);
        FileRef file = page == null ? null : page.of(FILE);
        if (page == null || file == null) {
            return null;
        }
        try {
            boolean first = !reading.pages().containsKey(file.path());
            byte[] content =
                    reading.pages().computeIfAbsent(file.path(), name -> SecretFileType.bytes(name, MAX_KIBIBYTES));
            if (first) {
                warnOfHaproxyFile(file, content, page.located(FILE).spot(), reading);
            }
            return new Page(file, new ErrorPagesConfig.Content(content), Boolean.TRUE.equals(page.of(BACKEND)));
        } catch (IllegalArgumentException unreadable) {
            reading.refuse(page.located(FILE).spot(), Refused.printable(file + ": " + unreadable.getMessage()));
            return null;
        }
    }

    /** HAProxy's {@code errorfile} is a whole response, and its name ends in {@code .http} by convention. */
    private static void warnOfHaproxyFile(FileRef file, byte[] content, Spot spot, Reading reading) {
        String start = new String(content, 0, Math.min(content.length, 32), StandardCharsets.UTF_8);
        String name = Refused.printable(file.toString());
        if (STATUS_LINE.matcher(start).lookingAt()) {
            reading.warn(
                    spot,
                    name
                            + " begins with a status line, as HAProxy's errorfile does, and clients would see it in the body;"
                            + " keep only what follows the first empty line, in a file such as 503.html");
        } else if (name.endsWith(".http")) {
            reading.warn(
                    spot,
                    name + " is sent as " + MediaTypes.of(name)
                            + ", because the extension sets the media type; rename it to .html, .json or .txt");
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
