package io.millrace.proxy.config.schema;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** The bytes of a configuration file, read up to a limit whatever the file claims to be. */
public final class ConfigFile {
    private ConfigFile() {}

    /**
     * All bytes of the file; null when it cannot be read, in which case the reading knows why.
     *
     * <p>Limits: one byte more than {@link FileLimits#bytes}, so that the caller sees that there is more.
     */
    public static byte[] bytesOrNull(Path file, Reading reading) {
        return bytesOrNull(file, "a configuration file", reading);
    }

    /** The same for a file of another kind. */
    public static byte[] bytesOrNull(Path file, String expected, Reading reading) {
        if (Files.isDirectory(file)) {
            reading.refuseFile("is a directory (expected: " + expected + ")");
            return null;
        }
        try (InputStream in = Files.newInputStream(file)) {
            // The blocks that are read, and their copy.
            HeapRoom.require(2 * Math.min(Files.size(file), FileLimits.bytes()));
            return in.readNBytes(FileLimits.bytes() + 1);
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
}
