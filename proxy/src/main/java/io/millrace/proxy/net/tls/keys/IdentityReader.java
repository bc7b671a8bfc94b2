package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileStamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the certificates of a listener. If there are many, it does not read files whose inode is unchanged.
 *
 * <p>The proof is the inode's change time: the kernel sets it for each write and each change of permissions, and no
 * program can set it back. Threading: one thread.
 */
@NullMarked
public final class IdentityReader {
    /** Fewer are read in about the time that it takes to look up their file system. */
    static final int MANY = 64;

    /** A file that is younger may be written again within the same tick of the file system's clock. */
    private static final Duration SETTLED = Duration.ofSeconds(2);

    /** Others may cache attributes until a file is opened, as NFS does, or have no change time. */
    private static final Set<String> LOCAL_FILE_SYSTEMS =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay");

    private final boolean seals;
    private final Provider provider;
    private final Loading loading;
    private final long settledNanos;
    private final Map<Long, Boolean> localByDevice = new HashMap<>();

    /** The files of an identity as they were when it was read, and the warnings of that read. */
    record Seal(List<SealedFile> files, List<String> warnings) {}

    private record SealedFile(Path path, FileStamp stamp, long changedNanos) {
        boolean isAt(@Nullable Inode inode) {
            return inode != null && inode.key().equals(stamp.identity()) && inode.changedNanos() == changedNanos;
        }
    }

    private record Inode(long device, Object key, long changedNanos) {
        static @Nullable Inode of(Path file) {
            try {
                Map<String, Object> found = Files.readAttributes(file, "unix:dev,fileKey,ctime");
                Object key = found.get("fileKey");
                return found.get("dev") instanceof Long device
                                && key != null
                                && found.get("ctime") instanceof FileTime changed
                        ? new Inode(device, key, changed.to(TimeUnit.NANOSECONDS))
                        : null;
            } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
                return null;
            }
        }
    }

    /** Prepares to read {@code count} certificates, whose keys {@code provider} checks. */
    public IdentityReader(int count, Provider provider, Loading loading) {
        this.seals = count >= MANY;
        this.provider = provider;
        this.loading = loading;
        this.settledNanos = FileTime.from(loading.now().minus(SETTLED)).to(TimeUnit.NANOSECONDS);
    }

    /** As {@link Identity#loadOrNull(CertificateFiles, Identity, Provider, Loading)}, with the same messages. */
    public @Nullable Identity readOrNull(CertificateFiles files, @Nullable Identity before) {
        Seal seal = before == null || !seals ? null : before.seal;
        if (seal != null && isIntact(seal)) {
            seal.files().forEach(file -> loading.note(file.path(), file.stamp()));
            seal.warnings().forEach(loading::warn);
            return before;
        }
        int faults = loading.faults();
        int warnings = loading.warningCount();
        Identity read = Identity.loadOrNull(files, before, provider, loading);
        if (read == null) {
            return null;
        }
        Identity identity = before != null && read.isSameAs(before) ? before : read;
        identity.seal = seals && loading.faults() == faults ? sealOrNull(files, loading.warningsAfter(warnings)) : null;
        return identity;
    }

    private static boolean isIntact(Seal seal) {
        for (SealedFile file : seal.files()) {
            if (!file.isAt(Inode.of(file.path()))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Null unless every later change of each file will show in its inode. The stamp is from before the read and the inode
     * from after it, so they differ if a link was switched in between.
     */
    private @Nullable Seal sealOrNull(CertificateFiles files, List<String> warnings) {
        List<SealedFile> sealed = new ArrayList<>();
        for (FileRef file : new FileRef[] {files.chain(), files.key(), files.passwordFile(), files.ocsp()}) {
            if (file == null || (!sealed.isEmpty() && file.equals(files.chain()))) {
                continue;
            }
            Path path = file.path();
            FileStamp stamp = Objects.requireNonNull(loading.stampOrNull(path));
            Inode inode = Inode.of(path);
            if (inode == null
                    || !inode.key().equals(stamp.identity())
                    || inode.changedNanos() > settledNanos
                    || !localByDevice.computeIfAbsent(inode.device(), unknown -> isLocal(path))) {
                return null;
            }
            sealed.add(new SealedFile(path, stamp, inode.changedNanos()));
        }
        return new Seal(List.copyOf(sealed), warnings);
    }

    private static boolean isLocal(Path file) {
        try {
            return LOCAL_FILE_SYSTEMS.contains(Files.getFileStore(file).type());
        } catch (IOException unknown) {
            return false;
        }
    }
}
