package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the configuration for a rollback to the successor. Each feature passes on its own state for it. */
@NullMarked
public final class RollbackUpgrade {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackUpgrade.class);
    private static final StateMessage<SentFile> FILE = new StateMessage<>("rollback/1", SentFile.class);

    /** Fits into a message even if it cannot be compressed. */
    private static final int MAX_BYTES = 10 << 20;

    /**
     * One configuration. The active one is sent first, and then the previous one.
     *
     * @param base64 null if it is too large
     * @param beforeRollout whether a rollback of the cluster returns to it
     * @param accessFiles null from an earlier release
     */
    record SentFile(
            String sha256,
            @Nullable String base64,
            boolean beforeRollout,
            List<IncludedFile> included,
            @Nullable List<IncludedFile> accessFiles) {}

    private RollbackUpgrade() {}

    public static void offer(Reloads reloads, TransferSink successor) throws IOException {
        ConfigReader.Valid beforeRollout = reloads.beforeRolloutOrNull();
        for (ConfigReader.Valid read : Arrays.asList(reloads.running(), reloads.previousOrNull())) {
            if (read != null) {
                String hash = read.text().sha256();
                byte[] bytes = read.text().bytes();
                List<IncludedFile> included = read.text().included();
                List<IncludedFile> accessFiles = read.text().keptAccessFiles();
                long size = bytes.length
                        + Stream.concat(included.stream(), accessFiles.stream())
                                .mapToLong(file ->
                                        (long) file.bytes().length + file.name().length())
                                .sum();
                successor.send(FILE.of(new SentFile(
                        hash,
                        size > MAX_BYTES ? null : Base64.getEncoder().encodeToString(bytes),
                        beforeRollout != null && beforeRollout.text().sha256().equals(hash),
                        size > MAX_BYTES ? List.of() : included,
                        size > MAX_BYTES ? List.of() : accessFiles)));
            }
        }
    }

    /** A rollback undoes the last change: that of the upgrade if the file was edited for it, or else the last reload. */
    public static void inherit(Reloads reloads, Inheritance inheritance) {
        List<SentFile> files = new ArrayList<>();
        FILE.take(inheritance, files::add);
        ConfigReader.Valid running = reloads.running();
        for (SentFile file : files) {
            boolean active = file.sha256().equals(running.text().sha256());
            ConfigReader.Valid read = active ? running : read(running.text().file(), file);
            if (read == null) {
                return;
            }
            if (file.beforeRollout()) {
                reloads.beforeRollout(read);
            }
            if (!active) {
                reloads.inheritPrevious(read, new EmptyCheckpoint());
                return;
            }
        }
    }

    private static ConfigReader.@Nullable Valid read(String name, SentFile file) {
        ConfigReader.Result result = file.base64() == null
                ? null
                : ConfigReader.readKept(
                        name, Base64.getDecoder().decode(file.base64()), file.included(), file.accessFiles());
        if (result instanceof ConfigReader.Valid valid) {
            return valid;
        }
        LOG.warn(
                "upgrade: a rollback to the previous configuration is no longer possible: {}",
                result instanceof ConfigReader.Invalid invalid
                        ? invalid.problems().get(0)
                        : "it is too large");
        return null;
    }

    private static final class EmptyCheckpoint implements ReloadHost.Checkpoint {
        @Override
        public void save(Config next) {}

        @Override
        public void restore(Config config, Reloads.Swap swap) throws Exception {
            swap.to(config);
        }

        @Override
        public void discard() {}
    }
}
