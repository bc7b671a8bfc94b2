package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last download from each URL, for a restart and for a configuration that returns. A URL has one entry, so no
 * older download can bring back a withdrawn key.
 *
 * <p>Threading: any thread but a worker. Limits: {@value #MAX_UNUSED} URLs in memory besides those in use.
 */
@NullMarked
final class KeyArchive {
    static final Duration MAX_AGE = Duration.ofDays(7);

    private static final VersionedJson<StoredKeys> FORMAT = new VersionedJson<>(1, StoredKeys.class);
    private static final int MAX_BYTES = 4 << 20;
    private static final int MAX_UNUSED = 64;
    private static final int MAX_TRUSTS = 16;

    /** How often unchanged keys are written again, to renew their age. */
    private static final Duration RENEWAL = Duration.ofHours(1);

    /**
     * The components' names are part of the file format and of an upgrade message.
     *
     * @param urlHash not the URL, whose query may hold a credential
     * @param trustHashes the lists of CAs under which these keys were downloaded
     */
    record StoredKeys(String urlHash, List<String> trustHashes, String jwks, long downloadedMillis) {}

    private final Map<String, StoredKeys> byUrl = new HashMap<>();
    private final @Nullable StoredFiles files;
    private final InstantSource clock;

    KeyArchive(@Nullable StateDirectory directory, InstantSource clock) {
        this.files = directory == null ? null : directory.files("jwt", MAX_BYTES, StoredFiles.Option.SECRET);
        this.clock = clock;
    }

    /** Null without a recent download from this URL under these CAs. */
    synchronized WatchedKeys.@Nullable Download find(String url, List<Certificate> trusted) {
        StoredKeys stored = load(hash(url));
        if (stored == null || !stored.trustHashes().contains(hash(trusted))) {
            return null;
        }
        long ageMillis = clock.millis() - stored.downloadedMillis();
        return Math.abs(ageMillis) > MAX_AGE.toMillis()
                ? null
                : new WatchedKeys.Download(url, stored.jwks(), Math.max(0, ageMillis) / 1e3);
    }

    synchronized void add(WatchedKeys.Download download, List<Certificate> trusted) {
        String url = hash(download.url());
        long atMillis = clock.millis() - (long) (download.ageSeconds() * 1e3);
        StoredKeys last = load(url);
        List<String> known =
                last != null && KeyParser.published(last.jwks()).equals(KeyParser.published(download.jwks()))
                        ? last.trustHashes()
                        : List.of();
        String trust = hash(trusted);
        if (last == null
                || !known.contains(trust)
                || Math.abs(atMillis - last.downloadedMillis()) >= RENEWAL.toMillis()) {
            List<String> trusts = Stream.concat(Stream.of(trust), known.stream())
                    .distinct()
                    .limit(MAX_TRUSTS)
                    .toList();
            put(new StoredKeys(url, trusts, download.jwks(), atMillis));
        }
    }

    synchronized void put(StoredKeys next) {
        StoredKeys last = load(next.urlHash());
        byUrl.put(next.urlHash(), next);
        if (files == null || next.equals(last)) {
            return;
        }
        String file = fileOf(next.urlHash());
        boolean withdraws =
                last != null && !KeyParser.published(next.jwks()).containsAll(KeyParser.published(last.jwks()));
        files.save(file, () -> FORMAT.write(next)).thenRun(() -> {
            // A full disk must not preserve a withdrawn key.
            if (withdraws && files.writeProblem() != null) {
                files.deleteOutdated(file);
            }
        });
    }

    synchronized List<StoredKeys> all() {
        return List.copyOf(byUrl.values());
    }

    /** Forgets the oldest downloads of other URLs than these. */
    synchronized void prune(Stream<String> urls) {
        Set<String> used = urls.map(url -> fileOf(hash(url))).collect(Collectors.toSet());
        all().stream()
                .filter(each -> !used.contains(fileOf(each.urlHash())))
                .sorted(Comparator.comparingLong(StoredKeys::downloadedMillis).reversed())
                .skip(MAX_UNUSED)
                .forEach(each -> byUrl.remove(each.urlHash()));
        if (files != null && files.writeProblem() == null) {
            files.prune("jwt", file -> !used.contains(file), clock.instant().minus(MAX_AGE));
        }
    }

    private @Nullable StoredKeys load(String urlHash) {
        return byUrl.computeIfAbsent(
                urlHash,
                absent -> files == null
                        ? null
                        : files.load(fileOf(urlHash), content -> {
                            StoredKeys stored = FORMAT.read(content);
                            if (!stored.urlHash().equals(urlHash)) {
                                throw new IOException("for another URL");
                            }
                            // Throws if the JWKS is damaged.
                            KeyParser.published(stored.jwks());
                            return stored;
                        }));
    }

    private static String fileOf(String urlHash) {
        return "jwt/" + urlHash + ".json";
    }

    private static String hash(String text) {
        return Sha256.hex(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String hash(List<Certificate> trusted) {
        return hash(trusted.stream()
                .map(ca -> Sha256.hex(ca.getPublicKey().getEncoded()))
                .sorted()
                .collect(Collectors.joining()));
    }
}
