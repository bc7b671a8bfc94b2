package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.tls.HstsConfig;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/** Sets Strict-Transport-Security. It replaces a backend's, since browsers read only the first (RFC 6797, 8.1). */
@NullMarked
public final class Hsts implements ResponseFilter {

    private static final HeaderName NAME = HeaderName.of("Strict-Transport-Security");

    private final byte[] value;

    public Hsts(HstsConfig config) {
        value = ("max-age=" + config.maxAge().toSeconds()
                        + (config.includeSubdomains() ? "; includeSubDomains" : "")
                        + (config.preload() ? "; preload" : ""))
                .getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void apply(Request request, Response response) {
        ResponseHead head = response.head();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (NAME.matchesAlias(head, field)) {
                head.drop(field);
            }
        }
        head.add(NAME, value, 0, value.length);
    }
}
