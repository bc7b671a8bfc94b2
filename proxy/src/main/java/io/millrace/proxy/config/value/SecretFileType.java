package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * The path of a small file with secrets. The file is read with the configuration, so {@code check} reports its problems
 * and a reload picks up new content.
 *
 * @param parser throws {@link IllegalArgumentException} with a message that does not quote the content
 */
@NullMarked
public record SecretFileType<T>(Function<String, T> parser) implements ValueType<T> {

    private static final int MAX_KIBIBYTES = 16;
    private static final FileType PATH = new FileType();

    @Override
    public @Nullable T read(Node node, String path, Reading reading) {
        FileRef file = PATH.read(node, path, reading);
        if (file == null) {
            return null;
        }
        try {
            return parser.apply(text(file.path(), MAX_KIBIBYTES));
        } catch (IllegalArgumentException invalid) {
            reading.refuse(Spot.of(node, path), Refused.printable(file + ": " + invalid.getMessage()));
            return null;
        }
    }

    /** The text of a file. Throws {@link IllegalArgumentException} with the reason if it cannot be read. */
    public static String text(Path file, int maxKibibytes) {
        String text = new String(bytes(file, maxKibibytes), StandardCharsets.UTF_8);
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** As {@link #text}, without decoding. */
    public static byte[] bytes(Path file, int maxKibibytes) {
        // Opening a named pipe would block the reload.
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IllegalArgumentException("not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(maxKibibytes * 1024 + 1);
            if (bytes.length > maxKibibytes * 1024) {
                throw new IllegalArgumentException("too large (expected: at most " + maxKibibytes + " KiB)");
            }
            return bytes;
        } catch (NoSuchFileException missing) {
            throw new IllegalArgumentException("no such file", missing);
        } catch (AccessDeniedException denied) {
            throw new IllegalArgumentException(
                    "permission denied (expected: readable by the user that runs Millrace)", denied);
        } catch (IOException failed) {
            throw new IllegalArgumentException("cannot be read: " + failed.getMessage(), failed);
        }
    }

    @Override
    public String expected() {
        return PATH.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return PATH.schema();
    }
}
