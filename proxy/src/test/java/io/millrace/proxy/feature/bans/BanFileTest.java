package io.millrace.proxy.feature.bans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

class BanFileTest {

    private static final BanFile FILE = new BanFile(
            "site",
            List.of(BanTableTest.ban("192.0.2.1", 10).record()),
            List.of(BanTableTest.ban("2001:db8::/64", 20).record()));

    @Test
    void theRecordedFormatIsRead() throws Exception {
        String sample = Files.readString(Path.of("src/test/resources/io/millrace/proxy/compat/bans-1.jsonl"));
        byte[] recorded = Base64.getDecoder()
                .decode(new ObjectMapper().readTree(sample).get("file").asString());

        assertThat(BanFile.decode(recorded)).isEqualTo(FILE);
        assertThat(BanFile.decode(FILE.encode())).isEqualTo(FILE);
    }

    @Test
    void aDamagedFileIsRefused() throws Exception {
        int headerBytes = 11;
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            byte[] whole = FILE.encode();
            byte[] cut = Arrays.copyOf(whole, random.nextInt(whole.length));
            assertThatThrownBy(() -> BanFile.decode(cut), "seed %d", seed).isInstanceOf(IOException.class);
            whole[random.nextInt(headerBytes, whole.length)] ^= 1;
            assertThatThrownBy(() -> BanFile.decode(whole), "seed %d", seed).hasMessageStartingWith("damaged");
        }
    }
}
