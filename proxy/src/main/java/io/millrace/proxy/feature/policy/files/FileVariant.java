package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.value.MediaTypes;
import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import io.millrace.proxy.feature.policy.files.FileVersion.Conditions;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.ByteRange;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A file or one of its precompressed forms, and the responses that it gives. A small one is in memory. A large one is
 * open, and also in memory while it is hot.
 *
 * <p>Threading: made on a file thread, then owned by one worker.
 */
@NullMarked
final class FileVariant {

    static final int SMALL_BYTES = 64 * 1024;

    private static final HeaderName RANGE = HeaderName.of("Range");
    private static final LocalResponse PRECONDITION_FAILED =
            LocalResponse.error(412, "precondition failed").build();

    private final FileVersion version;
    private final String lastModified;
    private final String mediaType;
    private final @Nullable ContentCoding coding;
    private final boolean varies;
    private final @Nullable OpenFile file;

    private @Nullable ByteBuf content;
    private @Nullable FileSnapshot snapshot;
    private @Nullable LocalResponse whole;
    private @Nullable LocalResponse notModified;

    /** The result of a later lookup of the same version, whose content a download can go on with. */
    private @Nullable FileVariant successor;

    /**
     * Ownership: takes {@code content}, {@code snapshot} and {@code file}.
     *
     * @param varies whether another client may get another coding
     */
    FileVariant(
            Entry entry,
            @Nullable ContentCoding coding,
            boolean varies,
            @Nullable ByteBuf content,
            @Nullable FileSnapshot snapshot,
            @Nullable OpenFile file) {
        this.version = FileVersion.of(
                entry.attributes().lastModifiedTime().toInstant(),
                entry.attributes().size(),
                coding,
                WallClock.source().instant());
        this.lastModified = version.lastModified();
        this.mediaType = MediaTypes.of(entry.name());
        this.coding = coding;
        this.varies = varies;
        this.content = content;
        this.file = file;
        this.snapshot = snapshot;
    }

    @Nullable
    ContentCoding coding() {
        return coding;
    }

    long size() {
        return version.size();
    }

    boolean isLarge() {
        return file != null;
    }

    /** Whether it can answer later requests, which {@link #isStale} must be able to decide without blocking. */
    boolean isReusable() {
        return file == null || file.sendable() != null;
    }

    /** Whether a download that starts now would read a file that has changed. */
    boolean isStale() {
        try {
            boolean inMemory = snapshot != null || (content != null && size() < FileBody.MIN_SENDFILE_BYTES);
            return file != null && !inMemory && file.isWritten(true);
        } catch (IOException changed) {
            return true;
        }
    }

    /** Null if the file is not in memory, or no longer. */
    @Nullable
    ByteBuf content() {
        return content;
    }

    /** Null if there is none, or no longer. */
    @Nullable
    FileSnapshot snapshot() {
        return snapshot;
    }

    /** Ownership: the caller must return the response as its decision. */
    LocalResponse respond(Request request) {
        Conditions conditions = Conditions.of(request);
        if (version.preconditionFails(conditions)) {
            return PRECONDITION_FAILED;
        }
        if (version.notModified(conditions)) {
            if (notModified == null) {
                notModified = withValidators(304).build();
            }
            return notModified;
        }
        String range = request.header(RANGE);
        ByteRange part = range != null && version.allowsRange(conditions) ? ByteRange.parse(range, size()) : null;
        if (part == null) {
            return whole(request.worker());
        }
        if (part.length() == 0) {
            return LocalResponse.error(416, "range not satisfiable")
                    .header("Content-Range", part.contentRange(size()))
                    .build();
        }
        LocalResponse.Builder response = withHeaders(206).header("Content-Range", part.contentRange(size()));
        return file == null
                ? response.body(retainContent().slice((int) part.start(), (int) part.length()))
                        .build()
                : response.body(new FileBody(request.worker(), this, file.retain(), part), part.length())
                        .build();
    }

    private LocalResponse whole(Worker worker) {
        if (file != null) {
            FileBody body = new FileBody(worker, this, file.retain(), new ByteRange(0, size()));
            whole = whole == null ? withHeaders(200).body(body, size()).build() : whole.withSource(body);
            return whole;
        }
        ByteBuf body = retainContent();
        if (whole == null) {
            whole = withHeaders(200).body(body).build();
        }
        return whole;
    }

    private ByteBuf retainContent() {
        return Objects.requireNonNull(content).retain();
    }

    private LocalResponse.Builder withValidators(int status) {
        LocalResponse.Builder response =
                LocalResponse.status(status).header("ETag", version.etag()).header("Last-Modified", lastModified);
        return varies ? response.header("Vary", "Accept-Encoding") : response;
    }

    private LocalResponse.Builder withHeaders(int status) {
        LocalResponse.Builder response =
                withValidators(status).header("Content-Type", mediaType).header("Accept-Ranges", "bytes");
        return coding == null ? response : response.header("Content-Encoding", coding.token());
    }

    void offerSuccessor(FileVariant later) {
        if (file != null && later.file != null && file.isSameVersion(later.file)) {
            successor = later;
        }
    }

    /** This one, or the last of its successors. */
    FileVariant latest() {
        FileVariant latest = this;
        while (latest.successor != null) {
            latest = latest.successor;
        }
        return latest;
    }

    void release() {
        if (content != null) {
            content.release();
            content = null;
        }
        if (file != null) {
            file.release();
            if (snapshot != null) {
                FileSnapshot released = snapshot;
                FileThreads threads = file.threads();
                threads.execute(() -> threads.snapshots().release(released));
                snapshot = null;
            }
        }
    }
}
