package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDestinationTest {
    @TempDir
    private Path folder;

    private static Destination destination(Path file, int maxBytes, int keep) throws IOException {
        return new FileDestination(file, rotation(file, maxBytes, keep));
    }

    private static Rotation rotation(Path file, int maxBytes, int keep) {
        Rotation rotation = new Rotation(file);
        rotation.limit(maxBytes, keep);
        return rotation;
    }

    private static void write(Destination destination, String lines) throws IOException {
        destination.write(ByteBuffer.wrap(lines.getBytes(US_ASCII)));
        destination.pause();
    }

    @Test
    void aFileGoesOnWhereItEndedAndOthersMayNotReadIt() throws IOException {
        Path file = folder.resolve("access.log");
        for (String line : new String[] {"one\n", "two\n"}) {
            Destination log = destination(file, 0, 1);
            write(log, line);
            log.close();
        }
        assertThat(file).hasContent("one\ntwo");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .doesNotContain("x")
                .endsWith("---");
    }

    @Test
    void afterItWasMovedANewOneIsBegun() throws IOException {
        Path file = folder.resolve("access.log");
        Path moved = folder.resolve("moved.log");
        Destination log = destination(file, 0, 1);
        write(log, "one\n");
        Files.move(file, moved);
        write(log, "two\n");
        log.reopen();
        write(log, "three\n");
        log.close();
        assertThat(moved).hasContent("one\ntwo");
        assertThat(file).hasContent("three");
    }

    @Test
    void aFullFileIsPutAsideAndOnlySoManyAreKept() throws IOException {
        Path file = folder.resolve("access.log");
        Destination log = destination(file, 8, 2);
        for (int i = 1; i <= 4; i++) {
            write(log, "line-" + i + "\nmore\n");
        }
        write(log, "rest\n");
        log.close();
        assertThat(file).hasContent("rest");
        assertThat(folder.resolve("access.log.1")).hasContent("line-4\nmore");
        assertThat(folder.resolve("access.log.2")).hasContent("line-3\nmore");
        assertThat(folder.resolve("access.log.3")).doesNotExist();
    }

    @Test
    void aFileThatSomebodyHasDeletedIsBegunAnewOnceItIsFull() throws IOException {
        Path file = folder.resolve("access.log");
        Destination log = destination(file, 8, 2);
        Files.delete(file);
        write(log, "into-nothing\n");
        write(log, "kept\n");
        log.close();
        assertThat(file).hasContent("kept");
        assertThat(folder.resolve("access.log.1")).doesNotExist();
    }

    /** The link leads nowhere: what stood there is gone, and a new file cannot be made. */
    @Test
    void asLongAsNoNewFileCanBeBegunOlderOnesStay() throws IOException {
        Path file = folder.resolve("access.log");
        Path elsewhere = folder.resolve("elsewhere");
        Destination log = destination(file, 8, 2);
        write(log, "line-1\nmore\n");
        write(log, "line-2\nmore\n");
        Files.delete(file);
        Files.createSymbolicLink(file, elsewhere.resolve("access.log"));
        log.write(ByteBuffer.wrap("line-3\nmore\n".getBytes(US_ASCII)));
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(log::pause).isInstanceOf(IOException.class);
        }
        assertThat(folder.resolve("access.log.1")).hasContent("line-2\nmore");
        assertThat(folder.resolve("access.log.2")).hasContent("line-1\nmore");
        Files.createDirectory(elsewhere);
        log.pause();
        write(log, "line-4\n");
        log.close();
        assertThat(file).hasContent("line-4");
        assertThat(folder.resolve("access.log.1")).hasContent("line-2\nmore");
    }

    @Test
    void anOlderFileMovesOnlyToMakeRoom() throws IOException {
        Path file = folder.resolve("access.log");
        Files.writeString(folder.resolve("access.log.2"), "old\n");
        Destination log = destination(file, 8, 3);
        write(log, "line-1\nmore\n");
        assertThat(folder.resolve("access.log.2")).hasContent("old");
        write(log, "line-2\nmore\n");
        log.close();
        assertThat(folder.resolve("access.log.1")).hasContent("line-2\nmore");
        assertThat(folder.resolve("access.log.2")).hasContent("line-1\nmore");
        assertThat(folder.resolve("access.log.3")).hasContent("old");
    }

    @Test
    void ofTwoWhoWriteToAFullFileOnePutsItAsideAndTheOtherFollows() throws IOException {
        Path file = folder.resolve("access.log");
        Rotation rotation = rotation(file, 8, 1);
        Destination one = new FileDestination(file, rotation);
        Destination other = new FileDestination(file, rotation);
        one.write(ByteBuffer.wrap("one\nmore\n".getBytes(US_ASCII)));
        other.write(ByteBuffer.wrap("other\n".getBytes(US_ASCII)));
        one.pause();
        other.pause();
        assertThat(folder.resolve("access.log.1")).hasContent("one\nmore\nother");
        write(one, "line-2\nmore\n");
        write(other, "late\n");
        one.close();
        other.close();
        assertThat(folder.resolve("access.log.1")).hasContent("line-2\nmore");
        assertThat(file).hasContent("late");
    }

    @Test
    void theRestOfALineDoesNotBeginANewFile() throws IOException {
        Path file = folder.resolve("access.log");
        Path moved = folder.resolve("moved.log");
        Destination log = destination(file, 0, 1);
        log.write(ByteBuffer.wrap("one\ntw".getBytes(US_ASCII)));
        Files.move(file, moved);
        log.reopen();
        write(log, "o\nthree\n");
        log.close();
        assertThat(moved).hasContent("one\ntw");
        assertThat(file).hasContent("three");
    }

    @Test
    void anythingButAFileIsRefusedWithoutWaitingForIt() {
        assertThatThrownBy(() -> destination(folder, 0, 1)).hasMessageContaining("not a regular file");
        assertThatThrownBy(() -> destination(Path.of("/dev/full"), 0, 1)).hasMessageContaining("not a regular file");
        assertThatThrownBy(() -> destination(folder.resolve("no/such/access.log"), 0, 1))
                .isInstanceOf(IOException.class);
    }
}
