package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PreviousReleaseTest {
    @Test
    void isLeftOutWithoutItsHistory(@TempDir Path tree) throws IOException {
        Files.writeString(Files.createDirectory(tree.resolve(".ci")).resolve("last-release"), "0123abcd\n");
        List<String> messages = new ArrayList<>();

        assertThat(PreviousRelease.find(tree, messages::add)).isEmpty();
        assertThat(messages).singleElement().asString().contains("left out", "history lacks 0123abcd");
    }

    @Test
    void takesPartOnlyInTheStudiesOfThroughputAndLatency(@TempDir Path tree) {
        Millrace build = new Millrace("old", tree, "", "", "epoll", "", "");

        assertThat(build.doors()).contains(Door.CACHE_TLS, Door.GOODPUT);
        assertThat(new PreviousRelease(build).doors()).contains(Door.CACHE_TLS).doesNotContain(Door.GOODPUT);
    }
}
