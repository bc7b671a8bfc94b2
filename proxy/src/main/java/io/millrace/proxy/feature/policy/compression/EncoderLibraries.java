package io.millrace.proxy.feature.policy.compression;

import com.aayushatharva.brotli4j.Brotli4jLoader;
import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.traffic.policy.BodyTransform;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The native libraries of Zstandard, Brotli and gzip. Each is loaded when a configuration first names it.
 *
 * <p>Threading: the thread that applies a configuration, never a worker.
 */
@NullMarked
final class EncoderLibraries {

    private static final Logger LOG = LoggerFactory.getLogger(EncoderLibraries.class);
    private static final Map<ContentCoding, Boolean> LOADED = new EnumMap<>(ContentCoding.class);

    private static volatile boolean libdeflate;

    private EncoderLibraries() {}

    /** The configured codings that work on this machine. If one does not, gzip is among them. */
    static synchronized List<ContentCoding> usable(List<ContentCoding> configured) {
        List<ContentCoding> usable = new ArrayList<>(configured);
        boolean lost = usable.removeIf(coding -> coding != ContentCoding.GZIP && !loadOnce(coding));
        if (lost && !usable.contains(ContentCoding.GZIP)) {
            usable.add(ContentCoding.GZIP);
        }
        if (usable.contains(ContentCoding.GZIP)) {
            loadOnce(ContentCoding.GZIP);
        }
        return List.copyOf(usable);
    }

    private static boolean loadOnce(ContentCoding coding) {
        return LOADED.computeIfAbsent(
                coding,
                first -> ThreadScope.process()
                        .call(() -> coding == ContentCoding.GZIP ? loadLibdeflate() : load(coding)));
    }

    /** Threading: any. */
    static boolean hasLibdeflate() {
        return libdeflate;
    }

    private static boolean loadLibdeflate() {
        try {
            Libdeflate.link();
            libdeflate = true;
            compressSample(ContentCoding.GZIP);
            LOG.info("gzip uses libdeflate, and the JDK's zlib for large or streamed responses");
        } catch (LinkageError | RuntimeException failure) {
            libdeflate = false;
            LOG.info("gzip uses the JDK's zlib, because the faster libdeflate cannot be loaded: {}", reason(failure));
        }
        return libdeflate;
    }

    private static String reason(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return String.valueOf(cause.getMessage());
    }

    private static boolean load(ContentCoding coding) {
        try {
            if (coding == ContentCoding.ZSTD) {
                preferUnpacked("ZstdNativePath", "libzstd-jni.so");
            } else {
                preferUnpacked("brotli4j.library.path", "libbrotli.so");
                Brotli4jLoader.ensureAvailability();
            }
            compressSample(coding);
            return true;
        } catch (LinkageError | RuntimeException failure) {
            LOG.warn(
                    "compression falls back to gzip, because the native library for {} cannot be loaded: {}",
                    coding.token(),
                    reason(failure));
            return false;
        }
    }

    /** Without the property, a library is copied to the temp directory, which may be noexec or read-only. */
    private static void preferUnpacked(String property, String name) {
        String platform = System.getProperty("os.name").toLowerCase(Locale.ROOT) + "-" + System.getProperty("os.arch");
        for (String entry : System.getProperty("java.library.path", "").split(File.pathSeparator, -1)) {
            File library = new File(new File(entry, platform), name);
            if (!entry.isEmpty() && library.isFile()) {
                System.getProperties().putIfAbsent(property, library.getAbsolutePath());
                return;
            }
        }
    }

    /** Loads the classes and links the native calls here, so that the first response does not stall its worker. */
    private static void compressSample(ContentCoding coding) {
        ByteBuf sample = ByteBufAllocator.DEFAULT.directBuffer().writeLong(0);
        try (WorkerEncoders encoders = new WorkerEncoders(ByteBufAllocator.DEFAULT, () -> 0, bytes -> {})) {
            BodyTransform stream = encoders.open(coding, 1, -1);
            try {
                stream.write(sample, sample.readableBytes(), compressed -> {});
                stream.finish(compressed -> {});
            } finally {
                stream.close();
            }
        } finally {
            sample.release();
        }
    }
}
