package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BlockChecksumsTest {
    private static final int SIZE = 4 * 65_536;

    @TempDir
    private Path root;

    /** A changed byte shows whether its block was read again. */
    @ParameterizedTest
    @CsvSource({"0, true", "100000, false", "200000, true"})
    void anAppendRereadsTheMiddleOnlyAfterAMismatch(int changed, boolean reread) throws IOException {
        Path log = Files.write(root.resolve("log"), new byte[SIZE]);
        try (FileChannel file = FileChannel.open(log, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            // The inode may be that of an earlier case.
            file.write(ByteBuffer.allocate(4).putInt(0, changed), 8);
            verify(file);
            file.write(ByteBuffer.wrap(new byte[] {1}), changed);
            file.write(ByteBuffer.allocate(70_000), SIZE);

            if (!reread) {
                assertThatThrownBy(() -> verify(file)).isInstanceOf(OpenFile.ChangedException.class);
            }
            verify(file);
        }
    }

    private void verify(FileChannel file) throws IOException {
        DocumentRoot.Entry entry = DocumentRoot.resolve(root, false, new PrivateFiles(() -> 0, List.of()))
                .find(Path.of("log"), "log");
        BlockChecksums.of(entry, file).verify(file, 0, file.size(), null);
    }
}
