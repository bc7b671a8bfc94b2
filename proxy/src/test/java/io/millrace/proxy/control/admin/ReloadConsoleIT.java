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

    private void awaitText(String selector, String text) {
        browser.await("document.querySelector('%s')?.innerText.includes('%s')".formatted(selector, text));
    }

    private void click(String selector, String text) {
        String button = "[...document.querySelectorAll('%s button')].find(b => b.innerText === '%s' && !b.disabled)"
                .formatted(selector, text);
        browser.await(button);
        browser.run(button + ".click()");
    }

    @Test
    void previewsTheFileAndRollsBack() throws Exception {
        browser = Browser.start();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("old"))) {
            String text = """
                    admin: { bind: 127.0.0.1:0 }
                    listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { pool: app } ] } ]
                    pools: [ { name: app, endpoints: [ "%s" ] } ]
                    """.formatted(backend.address());
            try (AdminNode node = AdminNode.start(directory, text)) {
                TwoZones.whoServes(node);
                browser.look(1440, 900, "light");
                browser.open("http://127.0.0.1:" + node.admin().address().getPort() + "/");
                awaitText(".reload", "matches the file");

                node.edit(text.replace("{ pool: app }", "{ match: { path-regex: <b> }, pool: app }")
                        .replace(backend.address(), "127.0.0.1:" + ReservedPort.next()));
                awaitText("#findings", "differs from the file");
                click(".reload", "Preview");
                awaitText("dialog[open]", "listener web: pool: app");
                awaitText("dialog[open]", "{path-regex: <b>}");
                awaitText("dialog[open]", "L4 refused");
                browser.photograph(PICTURES.resolve("reload-preview.png"));
                click("dialog[open]", "Close");

                node.change("/reload", "{}");
                click(".reload", "Roll back");
                click("dialog[open]", "Roll back");
                awaitText(".reload", "Rolled back by");
                browser.photograph(PICTURES.resolve("reload-rolled-back.png"));
                assertThat(TwoZones.whoServes(node)).isEqualTo("old");
            }
        }
    }
}
