package io.millrace.proxy.config.value;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;

/**
 * What tells one content of a file from the next without reading it: its size, its date, which file it is and whether it may be read. Links are
 * followed, since programs that renew certificates switch a link from one folder to another.
 *
 * @param identity of the file on its file system; null where that has none
 * @param bytes -1 for a file that is not there
 * @param readable by this user, so that a file is read again once it may be
 */
public record FileStamp(Object identity, FileTime modified, long bytes, boolean readable) {

    private static final FileStamp NONE = new FileStamp(null, null, -1, false);

    /** How a file looks now. Threading: any that may wait for a disk. */
    public static FileStamp of(Path file) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new FileStamp(
                    attributes.fileKey(), attributes.lastModifiedTime(), attributes.size(), Files.isReadable(file));
        } catch (IOException e) {
            return NONE;
        }
    }
}
