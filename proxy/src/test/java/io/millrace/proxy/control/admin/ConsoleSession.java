package io.millrace.proxy.control.admin;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The fixture of a class of console tests: one browser, and for each test two zones to put nodes in front of. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ConsoleSession {
    Browser browser;
    ConsolePage page;
    TwoZones zones;
    Path directory;

    @BeforeAll
    void openBrowser() throws IOException {
        browser = Browser.start();
        page = new ConsolePage(browser);
    }

    @AfterAll
    void closeBrowser() throws IOException {
        browser.close();
    }

    @BeforeEach
    void startBackends(@TempDir Path temporary) throws IOException {
        directory = temporary;
        zones = new TwoZones(directory);
    }

    @AfterEach
    void stopNodes() throws IOException {
        browser.open("about:blank");
        zones.close();
    }

    static String withFixedAdminPort(String text) throws IOException {
        return text.replace("admin: { bind: 127.0.0.1:0", "admin: { bind: 127.0.0.1:" + ReservedPort.next());
    }

    /** Starts the node {@code lb-1}, and waits until its page shows it. */
    AdminNode open(String text) throws Exception {
        AdminNode node = zones.start("lb-1", text);
        page.open(node);
        page.awaitText(".channel", "a 100 %");
        return node;
    }
}
