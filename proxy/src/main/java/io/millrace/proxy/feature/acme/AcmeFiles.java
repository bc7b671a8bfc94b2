package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.decision.StateDirectory;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.KeyedChain;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored state for one CA, which only the owner may read.
 *
 * <pre>
 *   acme/HOST-HASH/account.json
 *   acme/HOST-HASH/certificates/NAME.json
 * </pre>
 */
@NullMarked
final class AcmeFiles {
    private static final Logger LOG = LoggerFactory.getLogger(AcmeFiles.class);
    private static final FileAttribute<?> OWNER_FILE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    private static final FileAttribute<?> OWNER_DIRECTORY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    private static final int MAX_PLAIN_NAME = 200;
    /** Longer than a public certificate lasts. */
    private static final Duration KEEP_UNUSED = Duration.ofDays(400);

    /** The file of one name. */
    record StoredName(Renewal renewal, @Nullable Credential credential) {}

    /** Turns the content of a file into what it stands for. */
    interface Parser<S, T> {
        T parse(S stored) throws GeneralSecurityException;
    }

    private final Path directory;
    private final BooleanSupplier owned;

    /** @param owned whether this process may change the state directory */
    AcmeFiles(Path stateDirectory, URI ca, BooleanSupplier owned) {
        String host = String.valueOf(ca.getHost()).replaceAll("[^A-Za-z0-9.-]", "");
        this.directory = stateDirectory
                .resolve("acme")
                .resolve(shortened(host) + "-" + AcmeKeys.sha256(ca.toString()).substring(0, 8));
        this.owned = owned;
    }

    private static String shortened(String name) {
        return name.length() > MAX_PLAIN_NAME ? AcmeKeys.sha256(name) : name;
    }

    private static Path fileOf(Path caDirectory, String name) {
        return caDirectory.resolve("certificates").resolve(shortened(name).replace("*", "_wildcard") + ".json");
    }

    Path directory() {
        return directory;
    }

    boolean owned() {
        return owned.getAsBoolean();
    }

    @Nullable
    AccountKey account() throws IOException {
        return read(directory.resolve("account.json"), AccountKey.class, key -> {
            key.parse();
            return key;
        });
    }

    @Nullable
    NameState state(String name) throws IOException {
        return read(fileOf(directory, name), StoredName.class, stored -> parse(name, stored));
    }

    private static NameState parse(String name, StoredName stored) throws GeneralSecurityException {
        if (!stored.renewal().name().equals(name)) {
            throw new GeneralSecurityException("it is for another name");
        }
        return NameState.of(stored.renewal(), stored.credential());
    }

    /** The certificate for a name that lasts longest of those from other CAs. */
    @Nullable
    KeyedChain ofOtherCa(String name) {
        try (Stream<Path> all = Files.list(directory.resolve("..").normalize())) {
            return all.filter(other -> !other.equals(directory))
                    .flatMap(other -> Stream.ofNullable(certificateIn(other, name)))
                    .max(Comparator.comparing(certificate -> certificate.leaf().getNotAfter()))
                    .orElse(null);
        } catch (IOException | UncheckedIOException noDirectory) {
            return null;
        }
    }

    private @Nullable KeyedChain certificateIn(Path caDirectory, String name) {
        try {
            NameState state = read(fileOf(caDirectory, name), StoredName.class, stored -> parse(name, stored));
            return state == null ? null : state.certificate();
        } catch (IOException e) {
            LOG.warn("acme: {}", e.getMessage());
            return null;
        }
    }

    /**
     * Null if there is no such file. One with unusable content is moved aside, so that nothing overwrites it.
     *
     * @throws IOException if the file cannot be read, which may pass
     */
    private <S extends Record, T> @Nullable T read(Path file, Class<S> type, Parser<S, T> parser) throws IOException {
        byte[] content = contentOf(file);
        try {
            return content == null ? null : parser.parse(AcmeJson.read(new ByteArrayInputStream(content), type));
        } catch (IOException | GeneralSecurityException e) {
            LOG.error("acme: cannot use {}: {}{}", file, e.getMessage(), setAside(file));
            return null;
        }
    }

    private static byte @Nullable [] contentOf(Path file) throws IOException {
        try {
            if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                throw new IOException("not a regular file");
            }
            try (InputStream in = Files.newInputStream(file)) {
                return in.readNBytes(AcmeJson.MAX_BYTES);
            }
        } catch (NoSuchFileException absent) {
            return null;
        } catch (IOException e) {
            throw new IOException("cannot read " + file + ": " + StateDirectory.describe(e), e);
        }
    }

    private String setAside(Path file) {
        Path aside = Path.of(file + ".rejected-" + WallClock.source().millis());
        try {
            return owned() ? "; it was moved to " + Files.move(file, aside) : "";
        } catch (IOException e) {
            return "; it cannot be moved aside: " + StateDirectory.describe(e);
        }
    }

    void save(AccountKey account) throws IOException {
        write(directory.resolve("account.json"), account);
    }

    void save(NameState state) throws IOException {
        write(fileOf(directory, state.renewal().name()), new StoredName(state.renewal(), state.credential()));
    }

    private void write(Path file, Record content) throws IOException {
        Files.createDirectories(directory.resolve("certificates"), OWNER_DIRECTORY);
        StateDirectory.writeAtomically(file, Path.of(file + ".tmp"), AcmeJson.write(content), OWNER_FILE);
    }

    /** Deletes the files that belong to none of these names, once they are old. */
    void prune(Set<String> names, long nowMillis) {
        Set<Path> used = names.stream().map(name -> fileOf(directory, name)).collect(Collectors.toSet());
        try (Stream<Path> all = Files.list(directory.resolve("certificates"))) {
            for (Path file : all.filter(each -> !used.contains(each)).toList()) {
                if (nowMillis - Files.getLastModifiedTime(file).toMillis() > KEEP_UNUSED.toMillis()) {
                    Files.delete(file);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("acme: cannot delete old files in {}: {}", directory, e.toString());
        }
    }
}
