package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.tls.KeyedChain;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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
    static final int MAX_BYTES = 4 << 20;

    private static final VersionedJson<AccountKey> ACCOUNT = new VersionedJson<>(1, AccountKey.class);
    private static final VersionedJson<StoredName> NAME = new VersionedJson<>(1, StoredName.class);
    private static final int MAX_PLAIN_NAME = 200;
    /** Longer than a public certificate lasts. */
    private static final Duration KEEP_UNUSED = Duration.ofDays(400);

    /** The file of one name. */
    record StoredName(
            Renewal renewal,
            @Nullable Credential credential,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            PendingOrder order) {}

    private final StoredFiles store;
    private final String directory;

    AcmeFiles(StateDirectory state, URI ca) {
        String host = String.valueOf(ca.getHost()).replaceAll("[^A-Za-z0-9.-]", "");
        this.store = state.files("acme", MAX_BYTES, StoredFiles.Option.SECRET, StoredFiles.Option.OWN_PROBLEM);
        this.directory =
                "acme/" + shortened(host) + "-" + AcmeKeys.sha256(ca.toString()).substring(0, 8);
    }

    private static String shortened(String name) {
        return name.length() > MAX_PLAIN_NAME ? AcmeKeys.sha256(name) : name;
    }

    private static String fileOf(String caDirectory, String name) {
        return caDirectory + "/certificates/" + shortened(name).replace("*", "_wildcard") + ".json";
    }

    StoredFiles store() {
        return store;
    }

    @Nullable
    AccountKey account() throws IOException {
        return store.read(directory + "/account.json", content -> {
            AccountKey key = ACCOUNT.read(content);
            key.parse();
            return key;
        });
    }

    @Nullable
    NameState state(String name) throws IOException {
        return store.read(fileOf(directory, name), content -> parse(name, content));
    }

    private static NameState parse(String name, byte[] content) throws IOException, GeneralSecurityException {
        StoredName stored = NAME.read(content);
        if (!stored.renewal().name().equals(name)) {
            throw new IOException("for another name");
        }
        return NameState.of(stored.renewal(), stored.credential()).withOrder(stored.order());
    }

    /** The certificate for a name that lasts longest of those from other CAs. */
    @Nullable
    KeyedChain ofOtherCa(String name) {
        return store.list("acme").stream()
                .filter(other -> !other.equals(directory))
                .flatMap(other -> Stream.ofNullable(store.load(fileOf(other, name), content -> parse(name, content))))
                .flatMap(state -> Stream.ofNullable(state.certificate()))
                .max(Comparator.comparing(certificate -> certificate.leaf().getNotAfter()))
                .orElse(null);
    }

    void save(AccountKey account) {
        store.save(directory + "/account.json", () -> ACCOUNT.write(account));
    }

    void save(NameState state) {
        StoredName stored = new StoredName(state.renewal(), state.credential(), state.order());
        store.save(fileOf(directory, state.renewal().name()), () -> NAME.write(stored));
    }

    /** Deletes the files that belong to none of these names, once they are old. */
    void prune(Set<String> names, long nowMillis) {
        Set<String> used = names.stream().map(name -> fileOf(directory, name)).collect(Collectors.toSet());
        Instant oldest = Instant.ofEpochMilli(nowMillis).minus(KEEP_UNUSED);
        store.prune(directory + "/certificates", file -> !used.contains(file), oldest);
    }
}
