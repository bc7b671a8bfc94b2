package io.millrace.proxy.feature.policy.redirect;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(CleanState.class)
final class RedirectPathIT {
    @ParameterizedTest
    @CsvSource({"path: /new, /new?x=1", "path: //new, /new?x=1", "'path: /, scheme: https', https://a/?x=1"})
    void replacesThePathAndKeepsTheQuery(String keys, String location) throws Exception {
        try (TestNode node =
                TestNode.start("listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, redirect: { %s } } ]\n"
                        .formatted(keys))) {
            assertThat(node.exchange("GET /old/a?x=1 HTTP/1.1\r\nHost: a\r\n\r\n")
                            .fields()
                            .one("Location"))
                    .isEqualTo(location);
        }
    }
}
