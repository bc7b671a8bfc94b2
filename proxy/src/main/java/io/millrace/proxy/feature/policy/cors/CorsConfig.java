package io.millrace.proxy.feature.policy.cors;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.traffic.route.PreflightRule;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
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
        implements PolicyConfig, PreflightRule {

    boolean allows(String origin) {
        for (int i = 0; i < origins.size(); i++) {
            if (origins.get(i).matches(origin, oneLabel)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean permits(String origin, String method, Set<String> names) {
        return allows(origin)
                && (lists("GET, HEAD, POST", method) || lists(methods, method))
                && names.stream().allMatch(name -> lists(headers, name));
    }

    private static boolean lists(String list, String word) {
        return list.equals("*") || Stream.of(list.split(",")).map(String::strip).anyMatch(word::equalsIgnoreCase);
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
