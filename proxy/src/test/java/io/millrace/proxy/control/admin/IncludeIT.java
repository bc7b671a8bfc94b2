package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running node treats its files as one configuration. */
@Tag("config")
final class IncludeIT {
    private static final FileTime LONG_AGO = FileTime.fromMillis(0);

    @TempDir
    private Path directory;

    @AutoClose
    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        Files.createDirectory(directory.resolve("sites"));
        site("a", "one");
        site("b", "two");
        node = AdminNode.start(directory, """
                include: sites/*
                admin: { bind: 127.0.0.1:0 }
                listeners: { name: web, bind: "127.0.0.1:0", protocol: http }
                """);
        Files.setLastModifiedTime(Path.of(node.reloads().running().text().file()), LONG_AGO);
    }

    private Path site(String host, String body) throws IOException {
        return Files.setLastModifiedTime(
                Files.writeString(directory.resolve("sites/" + host), """
                listeners: { name: web, routes: { match: { host: %s }, respond: { status: 200, body: %s } } }
                """.formatted(host, body)), LONG_AGO);
    }

    private String get(String host) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            var response = client.exchange("GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
            return response.status() == 200 ? response.text() : String.valueOf(response.status());
        }
    }

    private String served() throws IOException {
        return get("a") + " " + get("b") + " " + get("c");
    }

    private boolean differs() {
        return node.reloads().status().fileDiffers();
    }

    @Test
    void aRollbackRestoresChangedAddedAndDeletedFilesAlsoAfterAnUpgrade() throws Exception {
        site("a", "changed");
        Files.delete(directory.resolve("sites/b"));
        site("c", "added");
        for (boolean upgrade : new boolean[] {false, true}) {
            node.reloads().reload();
            if (upgrade) {
                node = node.upgrade();
            }
            assertThat(served()).isEqualTo("changed 404 added");
            assertThat(differs()).isFalse();
            node.change("/rollback", "{}");
            assertThat(served()).isEqualTo("one two 404");
            assertThat(differs()).isTrue();
            assertThat(node.json("/config").toString())
                    .contains("sites/b", "two")
                    .doesNotContain("added");
        }
    }

    @Test
    void theStatusNoticesEachKindOfChange() throws IOException {
        assertThat(differs()).isFalse();
        Path added = site("c", "added");
        assertThat(differs()).isTrue();
        Files.delete(added);
        assertThat(differs()).isFalse();
        site("a", "changed");
        assertThat(differs()).isTrue();
        Path restored = site("a", "one");
        assertThat(differs()).isFalse();
        Files.delete(restored);
        assertThat(differs()).isTrue();
    }

    @Test
    void theLastSiteCanBeRemoved() throws IOException {
        Files.delete(directory.resolve("sites/a"));
        Files.delete(directory.resolve("sites/b"));
        node.reloads().reload();
        assertThat(served()).isEqualTo("404 404 404");
        assertThat(node.reloads().running().warnings().toString()).contains("no file matches", "no file adds routes");
    }

    @Test
    void thePreviewAndTheActiveConfigurationHideASitesSecrets() throws IOException {
        Files.writeString(directory.resolve("sites/c"), """
                listeners:
                  name: web
                  routes: { respond: { status: 204 }, request-headers: { set: { Authorization: hunter2 } } }
                """);
        assertThat(node.change("/reload/preview", "{}").toString())
                .contains("+ listeners[web].routes", "***")
                .doesNotContain("hunter2");
        node.reloads().reload();
        assertThat(node.json("/config").toString()).contains("***").doesNotContain("hunter2");
    }
}
