package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.udp.GtmSetup;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the console offers to a client certificate and to a read-only token. */
@Tag("admin")
class ConsoleAccessIT extends ConsoleSession {
    private static final String WRITER = "0123456789abcdef".repeat(2);
    private static final String READER = "fedcba9876543210".repeat(2);

    private List<String> visibleButtons() {
        return browser.run("""
                        return [...document.querySelectorAll('button:not(.fold)')].filter(each => each.checkVisibility())
                          .map(each => each.textContent.replace('\\u202f', ' '))""")
                .valueStream()
                .map(text -> text.asString())
                .distinct()
                .toList();
    }

    @Test
    void aReadOnlyTokenSeesNoControl() throws Exception {
        String sections = "links: [ { name: line-1, source: [ 127.0.0.11 ] } ]\n" + GtmSetup.twoRegions();
        Path writers = ConsolePage.tokenFile(directory, "ann", WRITER);
        Path readers = ConsolePage.tokenFile(directory, "bob", READER);
        String admin = "admin: { token-file: %s, read-token-file: %s,";
        String open = zones.text("lb-1", sections);
        AdminNode node = zones.start("lb-1", open);
        node.change(zones.backupPath(), "{\"weight\": 5}");
        node.change("/bans", "{\"address\": \"203.0.113.7\"}");
        node.change("/drills/start", "{\"plan\": \"{ fail: [ { address-pool: east } ] }\"}");
        node.edit(open.replace("admin: {", admin.formatted(writers, readers)));
        assertThat(node.reloads().reload().problems()).isEmpty();

        page.open(node);
        page.enterToken(READER);
        page.awaitText("#bans", "203.0.113.7");
        page.awaitText("#gtm-pools", "east");
        page.awaitText(".report", "running");
        List<String> forReaders = List.of("Change token", "Show", "Explain", "Count for 5 s", "Report");
        assertThat(visibleButtons()).isSubsetOf(forReaders);
        page.inspect("read-only", "#now");

        page.click("button", "Change token");
        page.enterToken(WRITER);
        page.awaitNone("#access");
        assertThat(visibleButtons())
                .contains("Drain", "Restore", "Tap", "Unban", "Ban a client", "Force offline", "Stop drill", "Preview");

        node.edit(open.replace("admin: {", admin.formatted(readers, writers)));
        assertThat(node.reloads().reload().problems()).isEmpty();
        page.awaitText("#access:not([hidden])", "read-only");
        assertThat(visibleButtons()).isSubsetOf(forReaders);
    }

    @Test
    void aClientCertificateNeedsNoTokenAndNamesItsOwner() throws Exception {
        X509Bundle operators = Certificates.newAuthority("operators");
        var own = Certificates.write(directory, "lb", Certificates.ecdsa("lb-1.example.com"));
        String admin = "admin: { tls: { certificate: %s, key: %s, client-ca: %s },"
                .formatted(own.chain(), own.key(), Certificates.writeAuthority(directory, "ca", operators));
        String text = zones.text("lb-1", "").replace("admin: {", admin);
        AdminNode node = zones.start("lb-1", text);
        String url = "https://127.0.0.1:" + node.admin().address().getPort() + "/";
        try (Browser withCertificate = Browser.startWithCertificate(Certificates.client(operators, "CN=ann"))) {
            ConsolePage anns = new ConsolePage(withCertificate);
            anns.open(url);
            anns.change("Drain b of app", "new switch");
            anns.awaitMatch("#findings", "draining, until .*, by .*ann: new switch");
            anns.click("button", "Tap pool app");
            anns.awaitText(".tap [role=status]", "Showing");
            assertThat(TwoZones.whoServes(node)).isEqualTo("primary");
            anns.awaitText(".tapped", "200 served");
            anns.inspect("mtls-tap", ".tap");
            anns.click(".tap button", "Close");

            // With tokens the certificate is optional, and a browser without one is asked for a token.
            node.edit(text.replace(
                    "admin: {", "admin: { token-file: " + ConsolePage.tokenFile(directory, "bob", WRITER) + ","));
            assertThat(node.reloads().reload().problems()).isEmpty();
            page.open(url);
            page.enterToken(WRITER);
            page.change("Restore b of app", "done");
            anns.awaitText(".events", "bob from 127.0.0.1: done");
        }
    }
}
