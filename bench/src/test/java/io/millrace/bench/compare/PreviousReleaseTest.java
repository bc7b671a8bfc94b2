package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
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
    void aBuildWithoutSourcesHasTheFeaturesOfItsJar(@TempDir Path tree) throws IOException {
        Path file = Files.createDirectories(tree.resolve("proxy/target")).resolve("millrace-proxy.jar");
        try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(file))) {
            jar.putNextEntry(new ZipEntry("io/millrace/proxy/feature/cache/"));
            jar.putNextEntry(new ZipEntry("io/millrace/proxy/backend/overload/"));
        }
        Millrace build = new Millrace("old", tree, "", "", "epoll", "", "");

        assertThat(build.doors()).contains(Door.CACHE_TLS, Door.GOODPUT).doesNotContain(Door.HTTP3);
        assertThat(new PreviousRelease(build).doors()).contains(Door.CACHE_TLS).doesNotContain(Door.GOODPUT);
    }
}
