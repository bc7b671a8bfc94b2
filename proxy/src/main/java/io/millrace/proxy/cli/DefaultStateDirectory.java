package io.millrace.proxy.cli;

import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.control.store.MissingStateDirectory;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.socket.TrustedUsers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The state directory of {@code millrace run} when neither the file nor the environment names one.
 *
 * <p>Why: it repeats the file's path with its links unresolved, because a deployment changes their targets.
 */
@NullMarked
final class DefaultStateDirectory {
    private final Path file;
    private final Map<String, String> environment;
    private @Nullable MissingStateDirectory missing;

    DefaultStateDirectory(Path file, Map<String, String> environment) {
        this.file = file;
        this.environment = environment;
    }

    /** The user's directory for Millrace. It is not absolute if the user has no home. */
    static String base(Map<String, String> environment) {
        String base = environment.getOrDefault("XDG_STATE_HOME", "");
        String home = environment.getOrDefault("HOME", "");
        String fallback = (home.isEmpty() ? System.getProperty("user.home") : home) + "/.local/state";
        return (base.startsWith("/") ? base : fallback) + "/millrace";
    }

    /**
     * Creates and locks the directory. Returns null if the node needs none, and logs why if it can have none.
     *
     * @param inherited the directory that the predecessor in an upgrade has locked
     */
    @Nullable
    StateDirectory open(NodeConfig node, @Nullable Path inherited) {
        if (node.stateDir() != null || node.stateDirOff() || overridden()) {
            return null;
        }
        try {
            if (inherited != null && inherited.startsWith(root())) {
                return new StateDirectory(inherited);
            }
            StateDirectory directory = new StateDirectory(create(path()));
            directory.claim();
            return directory;
        } catch (IOException unusable) {
            missing = new MissingStateDirectory(String.valueOf(unusable.getMessage()));
            LoggerFactory.getLogger(DefaultStateDirectory.class).warn("{}", missing.problem());
            return null;
        }
    }

    /** Null unless {@link #open} has failed. */
    @Nullable
    MissingStateDirectory missing() {
        return missing;
    }

    /** Where the directory is or would be; null if there can be none. */
    @Nullable
    Path pathOrNull() {
        try {
            return overridden() ? null : path();
        } catch (IOException reportedByOpen) {
            return null;
        }
    }

    private boolean overridden() {
        return environment.containsKey(NodeConfig.STATE_DIR_VARIABLE);
    }

    private static Path create(Path path) throws IOException {
        try {
            return Files.createDirectories(
                    path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (IOException e) {
            throw new IOException("cannot create " + path + " (expected: a writable home, or node.state-dir)", e);
        }
    }

    private Path root() {
        return Path.of(base(environment), "run").normalize();
    }

    private Path path() throws IOException {
        if (!root().isAbsolute()) {
            throw new IOException("the user has no home (expected: HOME, or node.state-dir)");
        }
        Path name = absoluteName();
        if (!Files.isRegularFile(file)
                || Stream.of("/dev/stdin", "/dev/fd", "/proc").anyMatch(name::startsWith)) {
            throw new IOException(file + " is a stream (expected: a file, or node.state-dir)");
        }
        Path path = Path.of(root().toString(), name.toString());
        if (TrustedUsers.ENFORCED) {
            requireTrustedOwners(path);
        }
        return path;
    }

    /** As after sudo with the caller's HOME. The owner of any ancestor can replace the state. */
    private static void requireTrustedOwners(Path path) throws IOException {
        TrustedUsers trusted = TrustedUsers.ofThisProcess();
        List<Path> existing = withAncestors(path).filter(Files::exists).toList();
        for (Path each : Stream.concat(
                        existing.stream(), withAncestors(existing.getFirst().toRealPath()))
                .toList()) {
            if (!trusted.include((Integer) Files.getAttribute(each, "unix:uid", LinkOption.NOFOLLOW_LINKS))) {
                throw new IOException(each + " belongs to another user (expected: the node's user, or node.state-dir)");
            }
        }
    }

    private static Stream<Path> withAncestors(Path path) {
        return Stream.iterate(path, Objects::nonNull, Path::getParent);
    }

    /** The kernel resolves the links in the working directory, but the shell's {@code PWD} has them. */
    private Path absoluteName() throws IOException {
        Path typed = Path.of(environment.getOrDefault("PWD", "")).resolve(file).normalize();
        return typed.isAbsolute() && Files.exists(typed) && Files.isSameFile(typed, file)
                ? typed
                : file.toAbsolutePath().normalize();
    }
}
