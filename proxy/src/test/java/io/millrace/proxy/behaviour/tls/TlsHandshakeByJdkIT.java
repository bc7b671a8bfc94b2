package io.millrace.proxy.behaviour.tls;

import io.millrace.proxy.testing.ExpectedLog;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The same where the JDK does the cryptography, as it does where BoringSSL cannot be loaded. */
@Tag("lab")
@ExpectedLog("TLS by the JDK")
class TlsHandshakeByJdkIT extends TlsHandshakeIT {

    private static final String PROVIDER = "millrace.tls.provider";

    @BeforeAll
    static void takeTheJdk() {
        System.setProperty(PROVIDER, "jdk");
    }

    @AfterAll
    static void takeTheBest() {
        System.clearProperty(PROVIDER);
    }

    @Override
    String reasonForm() {
        return ".+";
    }
}
