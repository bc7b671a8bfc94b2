package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** A smallest configuration into which a test puts the keys that it is about, and a reader with a given environment. */
public final class Samples {

    /** The places where a test can add keys. */
    public enum Place {
        ROOT,
        LISTENER,
        POOL
    }

    private Samples() {}

    /** One listener and one pool, with {@code keys} added at {@code place}, where they replace keys of the same name. */
    public static String file(Place place, String keys) {
        return """
                x-listener: &listener { name: l, bind: 127.0.0.1:80, protocol: http, pool: p }
                x-pool: &pool { name: p, endpoints: [ 10.0.0.1:80 ] }
                listeners:
                  - <<: *listener
                    %s
                pools:
                  - <<: *pool
                    %s
                %s
                """.formatted(
                        place == Place.LISTENER ? keys.replace("; ", "\n    ") : "",
                        place == Place.POOL ? keys.replace("; ", "\n    ") : "",
                        place == Place.ROOT ? keys : "");
    }

    public static ConfigReader.Valid valid(String yaml, Map<String, String> environment) {
        ConfigReader.Result result = read(yaml, environment);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    public static List<String> problems(String yaml, Map<String, String> environment) {
        return ConfigReaderTest.lines(read(yaml, environment));
    }

    public static List<String> warnings(String yaml) {
        return valid(yaml, Map.of()).warnings().stream()
                .map(ConfigProblem::toString)
                .toList();
    }

    private static ConfigReader.Result read(String yaml, Map<String, String> environment) {
        return ConfigReader.read("t.yaml", yaml.getBytes(StandardCharsets.UTF_8), environment);
    }
}
