package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.value.IpLiteral;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening Unix socket and its file. Unix sockets have no SO_REUSEPORT, so all workers accept from this one.
 *
 * <p>Threading: one thread at a time, no worker. Needs epoll.
 */
@NullMarked
public final class SocketFile {

    /** The address of a client, which has none of its own, and the address that it has connected to. */
    static final InetSocketAddress PEER = new InetSocketAddress(IpLiteral.ofBytes(new byte[] {127, 0, 0, 1}), 0);

    private static final Logger LOG = LoggerFactory.getLogger(SocketFile.class);

    private static final Path KERNEL_TABLE = Path.of("/proc/self/net/unix");
    private static final String LISTENING_FLAGS = " 00010000 ";

    private static final int S_IFMT = 0170000;
    private static final int S_IFSOCK = 0140000;

    private final InetSocketAddress address;
    private final Path path;
    private final LinuxSocket socket;

    /** Device and inode of the file, which are not reused while the socket is open; null if the file was gone. */
    private final @Nullable Object identity;

    private SocketFile(InetSocketAddress address, LinuxSocket socket) {
        this.address = address;
        this.path = pathOf(address);
        this.socket = socket;
        this.identity = identityOf(path);
    }

    public static Path pathOf(InetSocketAddress address) {
        return Path.of(UnixAddress.path(address));
    }

    /** Replaces a stale socket file. No client can connect before the file has its permissions. */
    public static SocketFile listen(InetSocketAddress address, SocketPermissions permissions, int backlog)
            throws IOException {
        Path path = pathOf(address);
        removeStale(path, permissions);
        LinuxSocket socket = newSocket();
        try {
            socket.bind(new DomainSocketAddress(path.toString()));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        SocketFile file = new SocketFile(address, socket);
        try {
            file.permit(permissions);
            socket.listen(backlog);
            return file;
        } catch (IOException e) {
            file.close(true);
            throw e;
        }
    }

    /** Takes over a predecessor's socket. */
    public static SocketFile adopt(InetSocketAddress address, int descriptor) {
        return new SocketFile(address, LinuxSocket.newSocket(descriptor));
    }

    private static LinuxSocket newSocket() throws IOException {
        try {
            return LinuxSocket.newSocketDomain();
        } catch (ChannelException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Fails if the path is in use. */
    public static void removeStale(Path path, SocketPermissions permissions) throws IOException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!isSocket(path)) {
            throw new IOException("the file exists and is not a socket");
        }
        if (hasListener(path, permissions.matches(path))) {
            throw new IOException("the socket is in use by another program");
        }
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            throw new IOException("cannot remove the stale socket file (expected: a file of the node's user)", e);
        }
        LOG.info("removed the stale socket file {}", path);
    }

    private static boolean isSocket(Path path) throws IOException {
        return (SocketPermissions.number(path, "unix:mode") & S_IFMT) == S_IFSOCK;
    }

    /**
     * Only a refusal proves that nobody listens. The configured permissions may keep the node itself from connecting,
     * and then the kernel's table decides.
     *
     * @param ours whether a node with this configuration made the file. The table covers only this network namespace
     */
    private static boolean hasListener(Path path, boolean ours) throws IOException {
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            probe.configureBlocking(false);
            probe.connect(UnixDomainSocketAddress.of(path));
            return true;
        } catch (IOException e) {
            Errno errno = Errno.of(e);
            if (errno == Errno.EACCES && ours) {
                return listedAsListening(path);
            }
            return switch (errno) {
                case ECONNREFUSED -> false;
                case EAGAIN -> true;
                default -> throw new IOException("the socket exists and may be in use: " + e.getMessage(), e);
            };
        }
    }

    private static boolean listedAsListening(Path path) throws IOException {
        try (Stream<String> sockets = Files.lines(KERNEL_TABLE, StandardCharsets.ISO_8859_1)) {
            return sockets.anyMatch(line -> line.contains(LISTENING_FLAGS) && line.endsWith(" " + path));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static @Nullable Object identityOf(Path path) {
        try {
            return isSocket(path)
                    ? Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                            .fileKey()
                    : null;
        } catch (IOException gone) {
            return null;
        }
    }

    /** False once somebody has removed or replaced the file. */
    public boolean reachable() {
        return identity != null && identity.equals(identityOf(path));
    }

    public void permit(SocketPermissions permissions) throws IOException {
        if (!reachable()) {
            throw new IOException("the socket file was removed or replaced");
        }
        permissions.applyTo(path);
    }

    InetSocketAddress address() {
        return address;
    }

    LinuxSocket socket() {
        return socket;
    }

    /** Removes the file, so that no further client connects and the path can be bound again. */
    public void unlink() {
        try {
            if (reachable()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            LOG.warn("cannot remove the socket file {}: {}", path, e.getMessage());
        }
    }

    /**
     * Closes the socket, after all workers have left it. Does nothing the second time.
     *
     * @param remove whether to remove the file. It stays in any case while another process has a copy of the socket
     */
    public void close(boolean remove) {
        boolean ours = remove && socket.isOpen() && reachable();
        try {
            socket.close();
            if (ours && !hasListener(path, true)) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            LOG.warn("cannot remove the socket file {}: {}", path, e.getMessage());
        }
    }
}
