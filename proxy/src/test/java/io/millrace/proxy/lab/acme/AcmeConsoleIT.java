package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.ConsolePage;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node that orders from a real Pebble. */
@Tag("acme")
@ExtendWith(OwnNetwork.class)
@SuppressWarnings("try") // A running node is used through its ports.
class AcmeConsoleIT {
    private static final String WWW = "www.example.test";
    private static final String FILE = "a_file_with_a_name_that_is_wider_than_its_panel_on_a_phone";

    @Test
    void showsACertificateWhenItIsIssuedAndWhenItsRenewalFails(@TempDir Path directory) throws Exception {
        Certificates.write(directory, FILE, Certificates.ecdsa("file.example.test"));
        AcmeNode node = new AcmeNode(directory, "lb", Pebble.SITE);
        try (Browser browser = Browser.start();
                Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                AutoCloseable running = node.start("""
                listeners:
                  - { name: plain, bind: "$ADDRESS:80", protocol: http, redirect: { scheme: https } }
                  - name: web
                    bind: "$ADDRESS:443"
                    protocol: https
                    tls: { acme: [ www.example.test ], certificates: [ { certificate: %1$s.pem, key: %1$s.key } ] }
                    respond: { body: hello }
                """.formatted(FILE))) {
            ConsolePage page = new ConsolePage(browser);
            page.open("http://" + Pebble.SITE + ":9900/");
            page.awaitMatch("#certificates", WWW + "expires in (89|90) d.*, renewal in [0-9]+ d");
            page.awaitMatch("#certificates", FILE + ".pemexpires in .*, from a file");
            assertThat(page.text("#now-detail")).doesNotContain("Nothing is configured");
            assertThat(page.text(".listener .goes")).isEqualTo("responds itself");

            ca.close();
            node.renew(WWW);

            page.awaitMatch("#certificates [data-state=warn]", WWW + "expires in .*next attempt.*cannot reach the CA");
            page.inspect("acme", "#certificates");
        }
    }
}
