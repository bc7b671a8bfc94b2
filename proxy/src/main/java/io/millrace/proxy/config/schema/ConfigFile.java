package io.millrace.proxy.config.schema;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.IntFunction;

/** The bytes of a configuration file, read up to a limit whatever the file claims to be. */
public final class ConfigFile {
    private static final String EXPECTED = "a configuration file";
    private static final int READ_BYTES = 64 * 1024;

    private ConfigFile() {}

    /**
     * All bytes of the file; null when it cannot be read, in which case the reading knows why.
     *
     * <p>Limits: one byte more than {@link FileLimits#bytes}, so that the caller sees that there is more.
     */
    public static byte[] bytesOrNull(Path file, Reading reading) {
        return bytesOrNull(file, EXPECTED, reading);
    }

    /** The same for a file of another kind. */
    public static byte[] bytesOrNull(Path file, String expected, Reading reading) {
        ByteBuffer content = readOrNull(file, expected, reading, byte[]::new);
        return content == null ? null : exactly(content);
    }

    /** The same at the start of an array from {@code arrays}, which gets the least length. */
    public static ByteBuffer contentOrNull(Path file, Reading reading, IntFunction<byte[]> arrays) {
        return readOrNull(file, EXPECTED, reading, arrays);
    }

    private static byte[] exactly(ByteBuffer content) {
        return content.limit() == content.capacity()
                ? content.array()
                : Arrays.copyOf(content.array(), content.limit());
    }

    private static ByteBuffer readOrNull(Path file, String expected, Reading reading, IntFunction<byte[]> arrays) {
        if (Files.isDirectory(file)) {
            reading.refuseFile("is a directory (expected: " + expected + ")");
            return null;
        }
        try (InputStream in = Files.newInputStream(file)) {
            int size = (int) Math.min(Files.size(file), FileLimits.bytes());
            // The bytes, and their copy in pieces.
            HeapRoom.require(2L * size);
            return read(in, size, arrays.apply(size));
        } catch (HeapRoom.FullException full) {
            reading.refuseFile(full.getMessage());
        } catch (NoSuchFileException missing) {
            reading.refuseFile("no such file (expected: " + expected + ")");
        } catch (AccessDeniedException denied) {
            reading.refuseFile("may not be read by this user (expected: read permission)");
        } catch (FileSystemException failed) {
            reading.refuseFile("cannot be read: " + failed.getReason());
        } catch (IOException failed) {
            reading.refuseFile("cannot be read: " + failed.getMessage());
        }
        return null;
    }

    /** A pipe has no size, and a file may change while it is read. */
    private static ByteBuffer read(InputStream in, int size, byte[] bytes) throws IOException {
        int count = 0;
        // The JDK reads through a native buffer of the size that is asked for, and keeps it.
        for (int step = 1; step > 0 && count < size; count += step) {
            step = in.readNBytes(bytes, count, Math.min(READ_BYTES, size - count));
        }
        byte[] more = in.readNBytes(FileLimits.bytes() + 1 - count);
        byte[] all = more.length == 0 ? bytes : Arrays.copyOf(bytes, count + more.length);
        System.arraycopy(more, 0, all, count, more.length);
        return ByteBuffer.wrap(all, 0, count + more.length);
    }
}
