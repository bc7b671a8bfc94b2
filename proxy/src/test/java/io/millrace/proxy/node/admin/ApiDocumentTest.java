package io.millrace.proxy.node.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ApiDocumentTest {

    @Test
    void theDocumentThatIsServedSaysWhatIsServed() throws IOException {
        Path served = Path.of("src/main/resources/io/millrace/proxy/control/admin/openapi.json");
        Path made = Boolean.getBoolean("millrace.docs.update") ? served : Path.of("target/openapi.json");
        Files.writeString(made, ApiDocument.text(new Service(null, null).routes()));
        assertThat(Files.mismatch(served, made))
                .as("to regenerate the document, run this test with -Dmillrace.docs.update")
                .isEqualTo(-1);
    }
}
