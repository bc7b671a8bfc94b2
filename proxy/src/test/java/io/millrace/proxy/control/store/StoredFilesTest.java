package io.millrace.proxy.control.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.StateDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredFilesTest {

    private record Note(String text) {}

    private static final VersionedJson<Note> FORMAT = new VersionedJson<>(1, Note.class);
    private static final String NAME = "notes/a.json";
    private static final int MAX_BYTES = 40;

    @TempDir
    private Path path;

    private final StateDirectories directories = new StateDirectories();
    private StateDirectory directory;
    private StoredFiles files;

    @BeforeEach
    void open() {
        directory = directories.open(path);
        files = directory.files("notes", MAX_BYTES, StoredFiles.Option.SECRET);
    }

    @AfterEach
    void close() {
        directories.close();
    }

    private static void write(StoredFiles to, String text) {
        to.save(NAME, () -> FORMAT.write(new Note(text)));
        to.flush();
    }

    private String onDisk() throws IOException {
        return FORMAT.read(Files.readAllBytes(path.resolve(NAME))).text();
    }

    private List<Path> entries() throws IOException {
        try (Stream<Path> all = Files.list(path.resolve("notes"))) {
            return all.sorted().toList();
        }
    }

    @Test
    void aSecretIsForTheOwnerAlone() throws IOException {
        write(files, "one");
        assertThat(files.load(NAME, FORMAT::read)).isEqualTo(new Note("one"));
        assertThat(Files.getPosixFilePermissions(path.resolve(NAME)))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.getPosixFilePermissions(path.resolve("notes")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"version":1,"text":secret}                | damaged: not the expected JSON
            {"version":1}                              | damaged: no member text
            {"version":2,"text":"secret"}              | of format version 2 (expected: 1)
            {"version":1,"text":"a very long secret"}  | larger than 40 bytes
            """)
    void anUnusableFileIsKeptAndReportedUntilItIsRemoved(String content, String why) throws IOException {
        write(files, "one");
        Files.writeString(path.resolve(NAME), content);

        assertThat(files.load(NAME, FORMAT::read)).isNull();
        write(files, "two");
        Path aside = entries().get(1);
        assertThat(aside).hasContent(content);
        assertThat(directory.problems())
                .singleElement()
                .asString()
                .contains(why, aside.toString())
                .doesNotContain("secret");

        Files.delete(aside);
        files.flush();
        assertThat(directory.problems()).isEmpty();
    }

    @Test
    void anUnreadableFileStaysUntilThereIsNewContent() throws IOException {
        Files.createDirectories(path.resolve(NAME));
        assertThat(files.load(NAME, FORMAT::read)).isNull();
        assertThat(directory.problems()).containsExactly("cannot read " + path.resolve(NAME) + ": not a regular file");
        assertThat(entries()).containsExactly(path.resolve(NAME));

        write(files, "one");
        assertThat(onDisk()).isEqualTo("one");
        assertThat(entries().get(1)).isDirectory();
    }

    @Test
    void aFailedWriteKeepsTheOldFileAndHoldsUpNoOther() throws IOException {
        write(files, "one");
        Path obstacle = Files.createDirectories(path.resolve(NAME + ".tmp/obstacle"));
        write(files, "two");
        files.save("notes/b.json", () -> new byte[1]).toCompletableFuture().join();

        assertThat(onDisk()).isEqualTo("one");
        assertThat(files.load(NAME, FORMAT::read)).isEqualTo(new Note("two"));
        assertThat(path.resolve("notes/b.json")).exists();
        assertThat(directory.problems()).singleElement().asString().startsWith("cannot write to " + path.resolve(NAME));

        Files.delete(obstacle);
        directory.close();
        assertThat(onDisk()).isEqualTo("two");
        assertThat(directory.problems()).isEmpty();
    }

    @Test
    void writesNothingThatIsTooLargeToReadOrOutsideTheDirectory() {
        write(files, "x".repeat(MAX_BYTES));
        assertThat(files.writeProblem()).endsWith("larger than 40 bytes");
        assertThatThrownBy(() -> files.save("notes/../../a", () -> new byte[1]))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void pruningSparesUsedRecentAndRejectedFiles() throws IOException {
        write(files, "recent");
        for (String name : List.of("old", "old.rejected-1", "used")) {
            Files.setLastModifiedTime(Files.createFile(path.resolve("notes/" + name)), FileTime.fromMillis(0));
        }
        files.prune("notes", name -> !name.equals("notes/used"), Instant.ofEpochSecond(1));
        directory.close();
        assertThat(entries())
                .map(file -> file.getFileName().toString())
                .containsExactly("a.json", "old.rejected-1", "used");
    }

    @Test
    void aSuccessorChangesNothingBeforeItsTurnAndItsPredecessorNothingAfter() throws Exception {
        Files.writeString(Files.createDirectory(path.resolve("notes")).resolve("a.json"), "damaged");
        StateDirectory successor = new StateDirectory(path);
        StoredFiles next = successor.files("notes", MAX_BYTES);
        assertThat(next.load(NAME, FORMAT::read)).isNull();
        write(next, "new");
        assertThat(path.resolve(NAME)).hasContent("damaged");

        Future<Void> saved = next.save("other", () -> new byte[1]).toCompletableFuture();
        directories.handTo(successor);
        saved.get(30, TimeUnit.SECONDS);
        write(files, "late");
        assertThat(onDisk()).isEqualTo("new");
        assertThat(entries().get(1)).hasContent("damaged");
    }

    @Test
    void aWriteThatHangsKeepsTheLockAndDelaysNoOtherUser() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch diskIsBack = new CountDownLatch(1);
        files.save(NAME, () -> {
            begun.countDown();
            Await.passed(diskIsBack);
            return FORMAT.write(new Note("first"));
        });
        Await.passed(begun);
        files.save(NAME, () -> FORMAT.write(new Note("second")));
        directory
                .files("other", 1)
                .save("other", () -> new byte[1])
                .toCompletableFuture()
                .get(30, TimeUnit.SECONDS);

        // An interrupt ends the wait of close at once.
        Thread.currentThread().interrupt();
        StoredFiles next = directories.open(path).files("notes", MAX_BYTES);
        assertThat(Thread.interrupted()).isTrue();
        next.save("other", () -> new byte[2]).toCompletableFuture().join();
        assertThat(next.writeProblem()).contains("in use by another node");

        diskIsBack.countDown();
        directory.close();
        next.flush();
        assertThat(onDisk()).isEqualTo("second");
        assertThat(path.resolve("other")).hasSize(2);
    }
}
