package io.millrace.proxy.control.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

class HarmlessTest {

    private static final String HOSTILE =
            "a\u001b[31m\u009b1m\u202e\u2028\n\t\u007f\ud800" + Character.toString(0xe0001);

    @Test
    void leavesNamesAsTheyAreAndAsksAboutTheRest() {
        assertThat(Harmless.line("web/zone-ä: 東京")).isEqualTo("web/zone-ä: 東京");
        assertThat(Harmless.line(HOSTILE)).isEqualTo("a?[31m?1m???????");
    }

    @Test
    void jsonSaysTheSameWithoutControlCharacters() throws Exception {
        ObjectMapper mapper = new ObjectMapper();
        String json = Harmless.json("{\"name\": \"\u009b1m\u202e\u007f" + Character.toString(0xe0001) + "\"}\n");
        assertThat(json).isEqualTo("{\"name\": \"\\u009b1m\\u202e\\u007f\\udb40\\udc01\"}\n");
        assertThat(mapper.readTree(json).path("name").asString())
                .isEqualTo("\u009b1m\u202e\u007f" + Character.toString(0xe0001));
    }
}
