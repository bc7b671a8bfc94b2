package io.millrace.proxy.net.socket;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The local users who may control a node without credentials: root, and the node's own.
 *
 * @param nodeUid the user that the node runs as
 * @param ambiguousUid what the kernel reports for all users outside the node's user namespace; -1 if there are none
 */
@NullMarked
public record TrustedUsers(long nodeUid, long ambiguousUid) {

    /** Other systems do not reveal who owns a socket. */
    public static final boolean ENFORCED = System.getProperty("os.name").equals("Linux");

    private static final List<String> ALL_USERS_MAPPED = List.of("0", "0", "4294967295");

    public static TrustedUsers ofThisProcess() throws IOException {
        List<String> status = words(Path.of("/proc/self/status"));
        // The real, effective, saved and file system IDs follow. A new socket gets the last.
        long uid = Long.parseLong(status.get(status.lastIndexOf("Uid:") + 4));
        Path map = Path.of("/proc/self/uid_map");
        boolean seesAllUsers = !Files.exists(map) || words(map).equals(ALL_USERS_MAPPED);
        return new TrustedUsers(
                uid,
                seesAllUsers
                        ? -1
                        : Long.parseLong(
                                words(Path.of("/proc/sys/kernel/overflowuid")).get(0)));
    }

    public boolean include(long uid) {
        return uid != ambiguousUid && (uid == 0 || uid == nodeUid);
    }

    private static List<String> words(Path file) throws IOException {
        // Unlike readString, this asks for the whole value in its first read, as files in /proc/sys require.
        List<String> lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
        return List.of(String.join(" ", lines).strip().split("\\s+", -1));
    }
}
