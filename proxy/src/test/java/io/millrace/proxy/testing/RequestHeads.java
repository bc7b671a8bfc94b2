package io.millrace.proxy.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;

/** Parsed request heads for tests without sockets. */
public final class RequestHeads {
    private static final HeadRules RULES = new HeadRules(65_536, 16_384, 100, HeadRules.UnderscoreNames.DROP);

    private RequestHeads() {}

    /** A request such as {@code of("GET /", "example.com", "Accept: text/html")}. */
    public static RequestHead of(String methodAndTarget, String host, String... headers) {
        StringBuilder text = new StringBuilder(methodAndTarget + " HTTP/1.1\r\nHost: " + host + "\r\n");
        for (String header : headers) {
            text.append(header).append("\r\n");
        }
        byte[] bytes = text.append("\r\n").toString().getBytes(ISO_8859_1);
        RequestHead head = new RequestHead(RULES);
        System.arraycopy(bytes, 0, head.room(bytes.length), 0, bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as("%s", text).isEqualTo(Progress.COMPLETE);
        return head;
    }
}
