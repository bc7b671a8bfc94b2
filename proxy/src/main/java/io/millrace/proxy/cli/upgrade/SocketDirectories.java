package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.node.KernelFiles;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Where nodes keep their upgrade sockets. */
@NullMarked
final class SocketDirectories {

    static final String VARIABLE = "MILLRACE_RUNTIME_DIR";

    private static final Path OF_THE_SERVICE = Path.of("/run/millrace");
    private static final Path TEMPORARY = Path.of("/tmp");
    private static final String SOCKETS = "upgrade-[0-9]*.sock";

    private SocketDirectories() {}

    /** A path for the socket of this process. Creates its directory, and removes what killed nodes have left there. */
    static Path newSocket(Map<String, String> environment) throws IOException {
        String chosen = environment.getOrDefault(VARIABLE, "");
        Path directory = chosen.isEmpty() ? privateDirectory() : Files.createDirectories(Path.of(chosen));
        for (Path socket : list(directory, SOCKETS)) {
            if (isAbandoned(socket)) {
                Files.deleteIfExists(socket);
            }
        }
        // Processes in different PID namespaces may have the same number.
        return directory
                .toAbsolutePath()
                .resolve("upgrade-" + ProcessHandle.current().pid() + "-" + Integer.toHexString((int) Seeds.next())
                        + ".sock");
    }

    private static Path privateDirectory() throws IOException {
        long uid = KernelFiles.uid("self");
        Path directory = TEMPORARY.resolve("millrace-" + uid);
        Set<PosixFilePermission> ownerOnly = PosixFilePermissions.fromString("rwx------");
        try {
            return Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(ownerOnly));
        } catch (FileAlreadyExistsException exists) {
            Map<String, Object> found =
                    Files.readAttributes(directory, "unix:uid,permissions,isDirectory", LinkOption.NOFOLLOW_LINKS);
            if (!found.equals(Map.of("uid", (int) uid, "permissions", ownerOnly, "isDirectory", true))) {
                throw new IOException(directory + " is not a directory of this user with mode 0700", exists);
            }
            return directory;
        }
    }

    private static boolean isAbandoned(Path socket) {
        String pid = socket.getFileName().toString().split("[-.]", -1)[1];
        if (Files.exists(Path.of("/proc", pid))) {
            return false;
        }
        try {
            SocketChannel.open(UnixDomainSocketAddress.of(socket)).close();
            return false;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }

    /** The sockets that this user can see. */
    static List<Path> sockets(Map<String, String> environment) {
        List<Path> directories = new ArrayList<>(list(TEMPORARY, "millrace-[0-9]*"));
        directories.add(OF_THE_SERVICE);
        if (!environment.getOrDefault(VARIABLE, "").isEmpty()) {
            directories.add(Path.of(environment.get(VARIABLE)));
        }
        return directories.stream()
                .flatMap(directory -> list(directory, SOCKETS).stream())
                .toList();
    }

    private static List<Path> list(Path directory, String glob) {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
            entries.forEach(found::add);
        } catch (IOException missingOrForeign) {
            // No node of this user has its socket there.
        }
        return found;
    }
}
