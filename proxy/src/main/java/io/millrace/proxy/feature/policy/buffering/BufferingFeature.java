package io.millrace.proxy.feature.policy.buffering;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The node's side of buffering: the directory, the quota and the status. {@link BufferingSpec} turns it on for a route. */
@NullMarked
public final class BufferingFeature implements Feature {
    /** The top-level section. A null directory is the default one. */
    record Storage(@Nullable Path directory, long quotaBytes) {}

    private static final long AUTO_QUOTA_BYTES = 10L << 30;
    private static final Key<FileRef> DIRECTORY = Key.optional(
            "directory",
            FileType.servable(),
            "node.state-dir, or else /var/tmp",
            "Where buffered bodies that do not fit in memory are stored");
    private static final Key<Long> QUOTA = Key.withDefault(
            "quota",
            Scalars.autoOrSize("1MiB", "1024GiB"),
            "auto",
            "Disk space for all buffered bodies; auto is 10GiB. Further ones are streamed");
    private static final Key<Values> KEY = Key.optional(
            "buffering",
            new Section(List.of(DIRECTORY, QUOTA)),
            "the default directory and quota",
            "The disk space of all routes that have buffering");

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(KEY) : List.of();
    }

    @Override
    public void check(Values root, Reading reading) {
        Values section = root.of(KEY);
        FileRef directory = section == null ? null : section.of(DIRECTORY);
        if (section != null && directory != null && !Files.isDirectory(directory.path())) {
            reading.refuse(
                    section.located(DIRECTORY).spot(),
                    Refused.printable(directory.toString())
                            + ": no such directory (expected: a directory that the user who runs Millrace can write to)");
        }
    }

    @Override
    public Record build(Values root, Reading reading) {
        Values section = root.of(KEY);
        FileRef directory = section == null ? null : section.of(DIRECTORY);
        long quotaBytes = section == null ? 0 : section.of(QUOTA);
        return new Storage(
                directory == null ? null : directory.path(), quotaBytes == 0 ? AUTO_QUOTA_BYTES : quotaBytes);
    }

    @Override
    public List<String> summary(Config config) {
        long routes = BufferingSpec.routes(config);
        return routes == 0 ? List.of() : List.of("buffered routes " + routes);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new BufferingPart(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new BufferingStatusMember();
    }
}
