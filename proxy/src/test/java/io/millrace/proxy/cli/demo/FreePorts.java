package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Loopback ports for programs that cannot bind port 0, or that restart on the same port.
 *
 * <p>Why: a port that was free a moment ago can be taken before its program binds it. These ports lie below the kernel's
 * ephemeral range, and each test JVM claims a range of its own with a file in the temp directory.
 */
public final class FreePorts {
    private static final int FIRST_PORT = 24_000;
    private static final int RANGES = 40;
    private static final int PORTS_PER_RANGE = 200;
    private static final Path CLAIMS = Path.of(System.getProperty("java.io.tmpdir"));

    /** The first port of this JVM's range; 0 until it is claimed. */
    private static int rangeStart;

    private static int nextOffset;

    private FreePorts() {}

    /** Six ports in a row and four more. */
    public static DemoPorts forDemo() throws IOException {
        int first = inARow(10);
        return new DemoPorts(first + 6, first + 7, first + 8, first + 9, first);
    }

    /** One port. It is returned again only after all others of the range. */
    public static int next() throws IOException {
        return inARow(1);
    }

    private static synchronized int inARow(int count) throws IOException {
        if (rangeStart == 0) {
            rangeStart = claimRange();
        }
        for (int tried = 0; tried < PORTS_PER_RANGE; tried += count) {
            int offset = nextOffset + count > PORTS_PER_RANGE ? 0 : nextOffset;
            nextOffset = offset + count;
            if (allFree(rangeStart + offset, rangeStart + nextOffset)) {
                return rangeStart + offset;
            }
        }
        throw new IOException(
                "no " + count + " free ports in a row among the " + PORTS_PER_RANGE + " from " + rangeStart);
    }

    /** Writes its claim before it looks for others, so two JVMs never keep the same range. */
    private static int claimRange() throws IOException {
        long pid = ProcessHandle.current().pid();
        for (int i = 0; i < RANGES; i++) {
            int start = FIRST_PORT + (int) ((pid + i) % RANGES) * PORTS_PER_RANGE;
            String prefix = "millrace-test-ports-" + start + "-";
            Path claim = Files.writeString(CLAIMS.resolve(prefix + pid), "");
            if (!claimedByAnother(prefix, pid)) {
                claim.toFile().deleteOnExit();
                return start;
            }
            Files.delete(claim);
        }
        throw new IOException("all " + RANGES + " port ranges are claimed in " + CLAIMS);
    }

    private static boolean claimedByAnother(String prefix, long ownPid) throws IOException {
        try (DirectoryStream<Path> claims = Files.newDirectoryStream(CLAIMS, prefix + "*")) {
            for (Path claim : claims) {
                long pid = Long.parseLong(claim.getFileName().toString().substring(prefix.length()));
                if (pid != ownPid && ProcessHandle.of(pid).isPresent()) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean allFree(int first, int end) {
        for (int port = first; port < end; port++) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(Loopback.address(port));
            } catch (IOException taken) {
                return false;
            }
        }
        return true;
    }
}
