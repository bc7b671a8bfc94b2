package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The key {@code via} of a zone or pool. One name or a list of names is short for {@code primary}. */
@NullMarked
public final class ViaSpec implements ValueType<Values> {
    private static final int MAX_LINKS = 16;

    private enum BackupOrder {
        SHARED,
        LISTED
    }

    public static final Key<List<Located<String>>> PRIMARY =
            Key.required("primary", names(1), "Links that share new connections by bandwidth");
    public static final Key<List<Located<String>>> BACKUP =
            Key.optional("backup", names(0), "none", "Links that are used only when no primary link works");
    private static final Key<BackupOrder> BACKUP_ORDER = Key.withDefault(
            "backup-order",
            Scalars.oneOf(BackupOrder.class),
            "shared",
            "Whether backup links share new connections by bandwidth, or each waits behind the one listed before it");
    private static final Section SECTION = new Section(List.of(PRIMARY, BACKUP, BACKUP_ORDER));

    public static final Key<Values> OF_ZONE = Key.optional(
            "via",
            new ViaSpec(),
            "the pool's via",
            "Links to the zone's endpoints: one name, a list of primary links, or a mapping of these keys");
    public static final Key<Values> OF_POOL = Key.optional(
            "via", new ViaSpec(), "the default routes", "Links for endpoints, and for zones without their own via");

    private ViaSpec() {}

    private static ListType<String> names(int min) {
        return new ListType<>("links", Scalars.name("a link"), min, MAX_LINKS, true);
    }

    /** The setting that applies to a zone; null if there is none or it was refused. */
    public static @Nullable Values of(Values pool, Values zone) {
        return zone.says(OF_ZONE) ? zone.of(OF_ZONE) : pool.of(OF_POOL);
    }

    public static ViaConfig build(Values pool, Values zone) {
        Values via = of(pool, zone);
        return via == null ? ViaConfig.NONE : new ViaConfig(values(via, PRIMARY), values(via, BACKUP), listed(via));
    }

    public static boolean listed(Values via) {
        return via.of(BACKUP_ORDER) == BackupOrder.LISTED;
    }

    private static List<String> values(Values via, Key<List<Located<String>>> key) {
        return via.items(key).stream().map(Located::value).toList();
    }

    @Override
    public Values read(Node node, String path, Reading reading) {
        if (NodeKind.mapping(node)) {
            return SECTION.read(node, path, reading);
        }
        List<Located<String>> names = PRIMARY.type().read(node, path, reading);
        return new Values(Map.of(PRIMARY.name(), new Located<>(names, Spot.of(node, path))));
    }

    @Override
    public String expected() {
        return PRIMARY.type().expected() + ", or " + SECTION.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return ConfigSchema.anyOf(PRIMARY.type().schema(), SECTION.schema());
    }

    @Override
    public Section section() {
        return SECTION;
    }
}
