package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.MediaTypes;
import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import io.millrace.proxy.feature.policy.files.FileVersion.Conditions;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.LocalResponse;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request for a file, copied out of its head, and the response to it. Threading: a file thread.
 *
 * @param directoryLocation where to redirect if the path is a directory; null to serve its index instead
 */
@NullMarked
record FileLookup(
        FileThreads threads,
        Worker worker,
        FilePath path,
        @Nullable String directoryLocation,
        Conditions conditions,
        @Nullable String range) {

    static final LocalResponse NOT_FOUND =
            LocalResponse.error(404, "not found").failure("file_not_found").build();
    static final LocalResponse OVERLOADED = LocalResponse.error(503, "too many file requests")
            .failure("files_overloaded")
            .build();

    private static final Logger LOG = LoggerFactory.getLogger(FileLookup.class);
    private static final LocalResponse FORBIDDEN = LocalResponse.error(403, "permission denied")
            .failure("file_forbidden")
            .build();
    private static final LocalResponse UNREADABLE = LocalResponse.error(500, "the file cannot be read")
            .failure("file_error")
            .build();
    private static final LocalResponse PRECONDITION_FAILED =
            LocalResponse.error(412, "precondition failed").build();

    /** If the response has a streamed body, the caller must see to it that the body is closed. */
    LocalResponse respond(DocumentRoot root) {
        try {
            Entry entry = root.find(path);
            if (entry != null && entry.attributes().isDirectory()) {
                if (directoryLocation != null) {
                    return LocalResponse.status(301)
                            .header("Location", directoryLocation)
                            .build();
                }
                entry = root.find(path.withTrailingSlash(true));
            }
            return entry == null ? NOT_FOUND : respond(entry);
        } catch (AccessDeniedException denied) {
            return FORBIDDEN;
        } catch (NoSuchFileException deleted) {
            return NOT_FOUND;
        } catch (IOException failed) {
            LOG.debug("static: a file in {} cannot be read: {}", root.root(), failed.toString());
            return UNREADABLE;
        } catch (RuntimeException fault) {
            LOG.error("static: internal error", fault);
            return UNREADABLE;
        }
    }

    private LocalResponse respond(Entry file) throws IOException {
        long size = file.attributes().size();
        FileVersion version = new FileVersion(
                file.attributes().lastModifiedTime().toInstant(),
                size,
                WallClock.source().instant());
        if (version.preconditionFails(conditions)) {
            return PRECONDITION_FAILED;
        }
        if (version.notModified(conditions)) {
            return withValidators(304, version).build();
        }
        ByteRange part = range != null && version.allowsRange(conditions) ? ByteRange.parse(range, size) : null;
        if (part != null && part.length() == 0) {
            return LocalResponse.error(416, "range not satisfiable")
                    .header("Content-Range", part.contentRange(size))
                    .build();
        }
        LocalResponse.Builder response = withValidators(part == null ? 200 : 206, version)
                .header("Content-Type", MediaTypes.of(file.name()))
                .header("Accept-Ranges", "bytes");
        if (part != null) {
            response.header("Content-Range", part.contentRange(size));
        }
        return withBody(response, file, part == null ? new ByteRange(0, size) : part);
    }

    private static LocalResponse.Builder withValidators(int status, FileVersion version) {
        return LocalResponse.status(status)
                .header("ETag", version.etag())
                .header("Last-Modified", version.lastModified());
    }

    /* A body of one piece is read here, which saves two thread switches and keeps no file open. */
    private LocalResponse withBody(LocalResponse.Builder response, Entry file, ByteRange part) throws IOException {
        if (part.length() <= FileBody.PIECE_BYTES) {
            return response.body(read(file, part)).build();
        }
        if (!threads.tryKeepFileOpen()) {
            return OVERLOADED;
        }
        try {
            return response.body(new FileBody(threads, worker, open(file), part), part.length())
                    .build();
        } catch (IOException failed) {
            threads.fileClosed();
            throw failed;
        }
    }

    private static byte[] read(Entry file, ByteRange part) throws IOException {
        byte[] bytes = new byte[(int) part.length()];
        ByteBuffer target = ByteBuffer.wrap(bytes);
        try (FileChannel channel = open(file)) {
            while (target.hasRemaining()) {
                if (channel.read(target, part.start() + target.position()) < 0) {
                    throw new EOFException("the file has become shorter");
                }
            }
        }
        return bytes;
    }

    private static FileChannel open(Entry file) throws IOException {
        return FileChannel.open(file.realPath(), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
    }
}
