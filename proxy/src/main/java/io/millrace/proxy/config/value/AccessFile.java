package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An {@code allow-file} or {@code deny-file} as it was read: UTF-8 text with an {@link AddressLine} on each line.
 * Two are equal if they have the same path and content.
 *
 * <p>Threading: immutable.
 */
@NullMarked
public final class AccessFile {
    private final Path path;
    private final byte[] bytes;
    private final String sha256;
    private final CidrSet set;
    private int size;

    /** Throws {@link IllegalArgumentException} with the first wrong line. {@code pace} runs for each entry. */
    AccessFile(Path path, byte[] bytes, Runnable pace) {
        this.path = path;
        this.bytes = bytes;
        this.sha256 = Sha256.hex(bytes);
        this.set = new CidrSet(blocks().peek(block -> {
            size++;
            pace.run();
        }));
    }

    /** The entries in their order, parsed again. */
    public Stream<Cidr> blocks() {
        int[] number = {0};
        return new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .map(line -> block(line, ++number[0]))
                .filter(Objects::nonNull);
    }

    private @Nullable Cidr block(String line, int number) {
        try {
            return AddressLine.parse(line);
        } catch (IllegalArgumentException wrong) {
            // A file that does not begin with an address may be the wrong one, with secrets. Readers see this message.
            String shown = size == 0 ? "" : ": " + Refused.quoted(line.split("#", 2)[0].strip());
            throw new IllegalArgumentException(
                    "line " + number + shown + " (expected: " + wrong.getMessage() + ")", wrong);
        }
    }

    /** Absolute. */
    public Path path() {
        return path;
    }

    /** The content, which the caller must not modify. */
    public byte[] bytes() {
        return bytes;
    }

    public String sha256() {
        return sha256;
    }

    public CidrSet set() {
        return set;
    }

    /** How many entries it has, with repeated ones. */
    public int size() {
        return size;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof AccessFile file && sha256.equals(file.sha256) && path.equals(file.path);
    }

    @Override
    public int hashCode() {
        return sha256.hashCode();
    }

    @Override
    public String toString() {
        return path + " (" + size + (size == 1 ? " entry)" : " entries)");
    }
}
