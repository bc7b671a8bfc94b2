package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.value.FileStamp;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Polls a file. Unlike inotify, that also follows renames, replaced symbolic links and network file systems. */
@NullMarked
final class FileSource implements EndpointSource {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Path file;
    private @Nullable FileStamp polled;
    private @Nullable FileStamp read;

    /** Whether it had changed at the last poll. */
    private boolean restless;

    private List<Instance> instances = List.of();

    FileSource(Path file) {
        this.file = file;
    }

    @Override
    public void begin(List<Instance> initial) {
        instances = initial;
    }

    /** A file counts as written once it has stayed the same for a poll and its reading. */
    @Override
    public @Nullable List<Instance> next() throws IOException {
        FileStamp before = polled;
        FileStamp stamp = FileStamp.of(file);
        polled = stamp;
        if (stamp.equals(read)) {
            restless = false;
            return instances;
        }
        // A file that is replaced all the time never rests, but such a writer renames complete files.
        boolean replacedAgain = restless && before != null && !Objects.equals(before.identity(), stamp.identity());
        restless = !stamp.equals(before);
        String text = !restless || replacedAgain ? EndpointFile.text(file) : null;
        if (text == null || !(replacedAgain || FileStamp.of(file).equals(stamp))) {
            return null;
        }
        List<Instance> next = EndpointFile.parse(file, text);
        refuseIfCut(text, next);
        instances = next;
        read = stamp;
        return next;
    }

    @Override
    public long pauseNanos() {
        return POLL_NANOS;
    }

    /** YAML that was cut within a line can be valid, as with port 80 for 8080. */
    private void refuseIfCut(String text, List<Instance> next) throws IOException {
        boolean ends = text.endsWith("\n")
                || text.stripLeading().startsWith("{")
                || text.stripTrailing().endsWith("]");
        Set<InetSocketAddress> addresses = next.stream().map(Instance::address).collect(Collectors.toSet());
        if (!ends && !instances.stream().map(Instance::address).allMatch(addresses::contains)) {
            throw new IOException(
                    file + " drops endpoints and may be half-written (expected: a line break at its end)");
        }
    }
}
