package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.YamlTree;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.SecretFileType;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** The format of a discovery file: {@code endpoints} or {@code zones}, with the keys that a source can bring. */
@NullMarked
final class EndpointFile {
    private static final int MAX_KIBIBYTES = 4096;

    private static final Key<List<Located<Values>>> ENDPOINTS = Key.optional(
            "endpoints",
            ListType.of(
                    "endpoints",
                    new ShortForm<>(
                            new Section(List.of(PoolSpec.ADDRESS, PoolSpec.WEIGHT, PoolSpec.STATE)), PoolSpec.ADDRESS),
                    0,
                    EndpointSource.MAX_ENDPOINTS),
            "none",
            "Backend servers");
    private static final Key<List<Located<Values>>> ZONES = Key.optional(
            "zones",
            ListType.of(
                    "zones",
                    new Section(List.of(PoolSpec.ZONE_NAME, PoolSpec.ROLE, PoolSpec.TIER, PoolSpec.STATE, ENDPOINTS)),
                    0,
                    PoolSpec.MAX_ZONES),
            "none",
            "Zones with their endpoints");
    private static final Section ROOT = new Section(List.of(ENDPOINTS, ZONES));

    private EndpointFile() {}

    static String text(Path file) throws IOException {
        try {
            return SecretFileType.text(file, MAX_KIBIBYTES);
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    /** @throws IOException with the first problem and its line */
    static List<Instance> parse(Path file, String text) throws IOException {
        try {
            return read(file, text);
        } catch (HeapRoom.FullException full) {
            throw new IOException(file + ": " + full.getMessage(), full);
        }
    }

    private static List<Instance> read(Path file, String text) throws IOException {
        Reading reading = new Reading(file.toString(), Map.of());
        Node node = YamlTree.parseOrNull(text, ROOT, reading);
        Values root = node == null ? null : ROOT.read(node, "", reading);
        List<Instance> found = new ArrayList<>();
        if (node != null && root != null && reading.clean()) {
            if (root.says(ENDPOINTS) == root.says(ZONES)) {
                reading.refuse(Spot.of(node, ""), "not a set of endpoints (expected: either endpoints or zones)");
            }
            refuseKeysWithoutValue(node, reading);
            add(root, PoolSpec.DEFAULT_ZONE, found, reading);
            for (Located<Values> zone : root.items(ZONES)) {
                if (!zone.value().says(ENDPOINTS)) {
                    reading.refuse(zone.spot(), Section.missing(ENDPOINTS));
                }
                add(zone.value(), zone.value().of(PoolSpec.ZONE_NAME), found, reading);
            }
        }
        if (!reading.clean()) {
            throw new IOException(reading.problems().get(0).toString());
        }
        EndpointSource.requireWithinLimit(found.size());
        return found;
    }

    /** A file that was cut after {@code endpoints:} must not pass for one with an empty list. */
    private static void refuseKeysWithoutValue(Node node, Reading reading) {
        if (node instanceof MappingNode mapping) {
            mapping.getValue().stream()
                    .filter(entry -> entry.getKeyNode() instanceof ScalarNode key
                            && !key.getValue().startsWith("x-"))
                    .forEach(entry -> refuseKeysWithoutValue(entry.getValueNode(), reading));
        } else if (node instanceof SequenceNode list) {
            list.getValue().forEach(item -> refuseKeysWithoutValue(item, reading));
        } else if (node instanceof ScalarNode scalar && scalar.getValue().isEmpty()) {
            reading.refuse(Spot.of(node, ""), "no value (expected: a list; [] for none)");
        }
    }

    private static void add(Values zone, String name, List<Instance> found, Reading reading) {
        for (Located<Values> located : zone.items(ENDPOINTS)) {
            Values endpoint = located.value();
            InetSocketAddress address = endpoint.of(PoolSpec.ADDRESS);
            if (UnixAddress.isUnix(address)) {
                reading.refuse(located.spot(), "a Unix socket cannot be discovered (expected: host and port)");
            } else if (EndpointAddress.lacksPort(address)) {
                reading.refuse(located.spot(), "a discovered endpoint needs a port (expected: host and port)");
            }
            AdminState state = Collections.max(List.of(zone.of(PoolSpec.STATE), endpoint.of(PoolSpec.STATE)));
            found.add(Instance.of(address, endpoint.of(PoolSpec.WEIGHT), name, Instance.State.valueOf(state.name()))
                    .withTier(PoolSpec.tier(zone)));
        }
    }
}
