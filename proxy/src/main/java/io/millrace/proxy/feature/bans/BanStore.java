package io.millrace.proxy.feature.bans;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link BanRecords} for the next process, in the state directory and through an upgrade. Each bucket is one
 * {@link BanFile}, so a change writes a small part of them.
 *
 * <p>Threading: any thread but a worker; {@link #save} under the lock of {@link Bans}.
 */
@NullMarked
final class BanStore {

    private static final Logger LOG = LoggerFactory.getLogger(BanStore.class);

    private static final String DIRECTORY = "bans";
    private static final int MAX_FILE_BYTES = 4 << 20;

    static final StateMessage<Inherited> MESSAGE = new StateMessage<>("bans/1", Inherited.class);

    /** A {@link BanFile} in Base64. */
    record Inherited(String file) {}

    private final BanRecords records;
    private final @Nullable StoredFiles files;
    private final Set<Integer> unsent = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<Void> saved = CompletableFuture.completedFuture(null);

    BanStore(BanRecords records, @Nullable StateDirectory directory) {
        this.records = records;
        this.files = directory == null ? null : directory.files(DIRECTORY, MAX_FILE_BYTES);
    }

    void load() {
        if (files != null) {
            files.list(DIRECTORY).stream()
                    .filter(name -> name.endsWith(".bin"))
                    .flatMap(name -> Stream.ofNullable(files.load(name, BanFile::decode)))
                    .forEach(records::merge);
        }
    }

    /** Writes the buckets of these keys in the background. */
    void save(List<RecordKey> changed) {
        changed.stream().mapToInt(records::bucket).distinct().forEach(bucket -> {
            unsent.add(bucket);
            if (files != null) {
                String name = DIRECTORY + "/" + HexFormat.of().toHexDigits((byte) bucket) + ".bin";
                saved = files.save(name, () -> records.bucketFile(bucket).encode())
                        .toCompletableFuture();
            }
        });
    }

    /** Waits until what was saved so far is written. Returns why it is not; null if it is, or without a directory. */
    @Nullable
    String awaitWritten(long millis) {
        try {
            saved.get(millis, TimeUnit.MILLISECONDS);
            return files == null ? null : files.writeProblem();
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            return "writing to the state directory has not finished yet";
        }
    }

    void sendAll(TransferSink successor) throws IOException {
        IntStream.range(0, records.buckets()).forEach(unsent::add);
        sendChanges(successor);
    }

    /** Sends the buckets that have changed since they were last sent. */
    void sendChanges(TransferSink successor) throws IOException {
        for (Integer bucket : List.copyOf(unsent)) {
            unsent.remove(bucket);
            BanFile file = records.bucketFile(bucket);
            if (!file.own().isEmpty() || !file.shared().isEmpty()) {
                successor.send(message(file));
            }
        }
    }

    static TransferMessage message(BanFile file) throws IOException {
        return MESSAGE.of(new Inherited(Base64.getEncoder().encodeToString(file.encode())));
    }

    void inherit(Inheritance inheritance) {
        MESSAGE.take(inheritance, this::merge);
    }

    boolean receive(TransferMessage message) {
        return MESSAGE.receive(message, this::merge);
    }

    private void merge(Inherited inherited) {
        try {
            records.merge(BanFile.decode(Base64.getDecoder().decode(inherited.file())));
        } catch (IOException e) {
            LOG.warn("upgrade: some bans are lost, because their message is {}", e.getMessage());
        }
    }
}
