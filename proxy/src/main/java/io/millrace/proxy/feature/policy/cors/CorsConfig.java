package io.millrace.proxy.feature.policy.cors;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The policy {@code cors}.
 *
 * @param oneLabel whether {@code *.} in an origin stands for exactly one label
 * @param methods like the two lists of headers: joined by commas, empty for none, {@code *} for all
 */
@NullMarked
record CorsConfig(
        List<OriginPattern> origins,
        boolean oneLabel,
        String methods,
        String headers,
        String exposeHeaders,
        boolean credentials,
        long maxAgeSeconds)
        implements PolicyConfig {

    boolean allows(String origin) {
        for (int i = 0; i < origins.size(); i++) {
            if (origins.get(i).matches(origin, oneLabel)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean respondsToPreflights() {
        return true;
    }

    @Override
    public String sample() {
        return "cors: { origins: [ 'https://*.sample.invalid' ] }";
    }

    @Override
    public String describe() {
        return "cors: origins " + origins + ", methods [" + methods + "], headers [" + headers + "]"
                + (credentials ? ", with credentials" : "");
    }
}
