package io.millrace.healthcheck.name;

import io.netty.resolver.HostsFileEntriesProvider;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads {@code resolv.conf} and the hosts file, and notices when they change.
 *
 * <p>Threading: one thread at a time, which may block. Errors: a file that is missing or not permitted counts as empty. After any
 * other error, such as a lack of file descriptors, the previous content stays and the files still count as changed.
 */
@NullMarked
final class SystemFiles {
    private static final Logger LOG = LoggerFactory.getLogger(SystemFiles.class);

    /** Block lists make hosts files huge. Their entries take ten times their text or more, and twice that at a reload. */
    private static final int MAX_HOSTS_BYTES =
            (int) Math.min(256 << 20, Runtime.getRuntime().maxMemory() / 128);

    private static final int MAX_RESOLV_CONF_BYTES = 64 << 10;

    private record Version(
            FileTime modified, long size, @Nullable Object fileKey) {
        static final Version MISSING = new Version(FileTime.fromMillis(0), -1, null);
    }

    private final Path resolvConf;
    private final Path hosts;
    private final int maxHostsBytes;
    private List<Version> versionsRead = List.of();
    private SystemNames content = new SystemNames(SystemNames.serversIn(List.of()), List.of(), Map.of(), Map.of());

    SystemFiles() {
        this(Path.of("/etc/resolv.conf"), Path.of("/etc/hosts"));
    }

    SystemFiles(Path resolvConf, Path hosts) {
        this(resolvConf, hosts, MAX_HOSTS_BYTES);
    }

    SystemFiles(Path resolvConf, Path hosts, int maxHostsBytes) {
        this.maxHostsBytes = maxHostsBytes;
        this.resolvConf = resolvConf;
        this.hosts = hosts;
    }

    /** Whether a file has changed since the last successful {@link #read}. */
    boolean changed() {
        return !versions().equals(versionsRead);
    }

    SystemNames read() {
        List<Version> versions = versions();
        try {
            HostsFileEntriesProvider entries =
                    HostsFileEntriesProvider.parser().parse(new StringReader(text(hosts, maxHostsBytes)));
            List<String> lines = text(resolvConf, MAX_RESOLV_CONF_BYTES).lines().toList();
            content = new SystemNames(
                    SystemNames.serversIn(lines),
                    SearchList.domainsIn(lines),
                    entries.ipv4Entries(),
                    entries.ipv6Entries());
            versionsRead = versions;
        } catch (IOException e) {
            LOG.debug("cannot read {} or {}", resolvConf, hosts, e);
        }
        return content;
    }

    /** The whole lines within the first {@code maxBytes}. */
    private static String text(Path file, int maxBytes) throws IOException {
        if (!isReadableFile(file)) {
            return "";
        }
        try (InputStream in = Files.newInputStream(file)) {
            String text = new String(in.readNBytes(maxBytes), StandardCharsets.ISO_8859_1);
            if (in.read() < 0) {
                return text;
            }
            LOG.warn("{} is too large; only its first {} KiB are used", file, maxBytes >> 10);
            return text.substring(0, text.lastIndexOf('\n') + 1);
        }
    }

    private static boolean isReadableFile(Path file) {
        return Files.isReadable(file) && !Files.isDirectory(file);
    }

    private List<Version> versions() {
        return List.of(version(resolvConf), version(hosts));
    }

    private static Version version(Path file) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new Version(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
        } catch (IOException missing) {
            return Version.MISSING;
        }
    }
}
