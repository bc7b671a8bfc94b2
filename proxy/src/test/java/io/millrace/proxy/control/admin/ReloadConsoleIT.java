package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Preview and rollback in the console, in a real browser. */
@Tag("admin")
class ReloadConsoleIT {
    private static final Path PICTURES = Path.of("target", "console");

    @TempDir
    private Path directory;

    @AutoClose
    private Browser browser;

    @Test
    void previewsTheFileAndRollsBack() throws Exception {
        browser = Browser.start();
        ConsolePage page = new ConsolePage(browser);
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("old"))) {
            String text = """
                    admin: { bind: 127.0.0.1:0 }
                    listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { pool: app } ] } ]
                    pools: [ { name: app, endpoints: [ "%s" ] } ]
                    """.formatted(backend.address());
            try (AdminNode node = AdminNode.start(directory, text)) {
                TwoZones.whoServes(node);
                page.open(node);
                page.awaitText(".reload", "matches the file");

                node.edit(text.replace("{ pool: app }", "{ match: { path-regex: <b> }, pool: app }")
                        .replace(backend.address(), "127.0.0.1:" + ReservedPort.next()));
                page.awaitText("#findings", "differs from the file");
                page.click(".reload button", "Preview");
                page.awaitText("dialog[open]", "listener web: pool: app");
                page.awaitText("dialog[open]", "{path-regex: <b>}");
                page.awaitText("dialog[open]", "L4 refused");
                browser.photograph(PICTURES.resolve("reload-preview.png"));
                page.click("dialog[open] button", "Close");

                node.change("/reload", "{}");
                page.click(".reload button", "Roll back");
                page.click("dialog[open] button", "Roll back");
                page.awaitText(".reload", "Rolled back by");
                browser.photograph(PICTURES.resolve("reload-rolled-back.png"));
                assertThat(TwoZones.whoServes(node)).isEqualTo("old");
            }
        }
    }
}
