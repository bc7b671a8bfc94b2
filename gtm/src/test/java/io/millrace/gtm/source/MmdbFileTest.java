package io.millrace.gtm.source;

import static io.millrace.gtm.testing.TrafficSamples.ip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.testing.MmdbWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MmdbFileTest {
    @TempDir
    Path directory;

    private static MmdbWriter layouts() {
        return new MmdbWriter()
                .add(
                        "192.0.2.0/25",
                        Map.of(
                                "country",
                                Map.of("iso_code", "SG", "names", Map.of("en", "Singapore")),
                                "city",
                                Map.of("geoname_id", 1880252),
                                "subdivisions",
                                List.of(Map.of("iso_code", "01")),
                                "continent",
                                Map.of("code", "AS"),
                                "registered_country",
                                Map.of("iso_code", "US")))
                .add("192.0.2.128/25", Map.of("registered_country", Map.of("iso_code", "US")))
                .add("198.51.100.0/24", Map.of("country_code", "de"))
                .add("203.0.113.0/25", Map.of("autonomous_system_number", (int) 4_200_000_000L))
                .add("203.0.113.128/25", Map.of("asn", "AS64500", "country", "Brazil", "country_code", "BR"))
                .add("2001:db8::/32", Map.of("country", "CN", "traits", Map.of("autonomous_system_number", 4134)));
    }

    @Test
    void readsNestedAndFlatRecords() throws IOException {
        GeoData data = MmdbFile.read(layouts().write(directory.resolve("geo.mmdb")));
        assertThat(data.locate(ip("192.0.2.127"))).hasToString("[country:SG, continent:AS]");
        assertThat(data.locate(ip("192.0.2.128"))).hasToString("[country:US, continent:NA]");
        assertThat(data.locate(ip("198.51.100.7"))).hasToString("[country:DE, continent:EU]");
        assertThat(data.locate(ip("203.0.113.1"))).hasToString("[asn:4200000000]");
        assertThat(data.locate(ip("203.0.113.255"))).hasToString("[asn:64500, country:BR, continent:SA]");
        assertThat(data.locate(ip("2001:db8:1::1"))).hasToString("[asn:4134, country:CN, continent:AS]");
        assertThat(data.locate(ip("192.0.3.0"))).isEmpty();
        assertThat(data.locate(ip("2001:db9::"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"24, 3000", "32, 600000", "28, 17000000"})
    void readsEachSizeOfTreeRecordsAndPointers(int recordBits, int offset) throws IOException {
        GeoData data = MmdbFile.read(new MmdbWriter()
                .recordBits(recordBits)
                .add("192.0.2.0/25", Map.of("country_code", "DE"))
                .add("198.51.100.128/25", Map.of("country_code", "US"))
                .skip(offset)
                .add("192.0.2.128/25", Map.of("comment", "x".repeat(200), "country", Map.of("iso_code", "SG")))
                .add("198.51.100.0/25", Map.of("country_code", "BR"))
                .add("2001:db8::80/121", Map.of("country_code", "CN"))
                .write(directory.resolve("geo.mmdb")));

        assertThat(Stream.of("192.0.2.1", "192.0.2.200", "198.51.100.1", "198.51.100.200", "2001:db8::ff"))
                .map(address -> data.locate(ip(address)).get(0).toString())
                .containsExactly("country:DE", "country:SG", "country:BR", "country:US", "country:CN");
        assertThat(data.locate(ip("2001:db8::7f"))).isEmpty();
    }

    @Test
    void refusesFilesWithoutUsableData() throws IOException {
        Path file = directory.resolve("geo.mmdb");
        assertThatThrownBy(() -> MmdbFile.read(file)).hasMessage("not a readable file");
        Files.writeString(file, "<html>404</html>");
        assertThatThrownBy(() -> MmdbFile.read(file)).hasMessageStartingWith("not a usable MMDB file");
        new MmdbWriter().add("192.0.2.0/24", Map.of("is_anonymous", 1)).write(file);
        assertThatThrownBy(() -> MmdbFile.read(file)).hasMessageEndingWith("no countries, continents or AS numbers");
    }

    @Test
    void refusesATreeWhoseBranchesAllJoin() throws IOException {
        byte[] bytes =
                new MmdbWriter().add("8000::/60", Map.of("country_code", "DE")).toBytes();
        // Each node has two records of three bytes. The first 60 nodes are the path to the network.
        for (int node = 1; node < 60; node++) {
            System.arraycopy(bytes, 6 * node, bytes, 6 * node + 3, 3);
        }
        Path file = Files.write(directory.resolve("geo.mmdb"), bytes);

        assertThatThrownBy(() -> MmdbFile.read(file)).hasMessageEndingWith("its search tree has a loop");
    }

    @Test
    void aDamagedFileIsReadOrRefusedAndNothingElse() throws IOException {
        byte[] sound = layouts().toBytes();
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            byte[] bytes = Arrays.copyOf(sound, i % 10 == 0 ? random.nextInt(1, sound.length) : sound.length);
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            Path file = Files.write(directory.resolve("geo.mmdb"), bytes);
            try {
                MmdbFile.read(file);
            } catch (IOException expected) {
                refused++;
            }
        }
        assertThat(refused).isStrictlyBetween(20, 200);
    }

    @Test
    @Tag("lab")
    void agreesWithMmdblookup() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/mmdblookup")), "needs mmdblookup");
        SplittableRandom random = new SplittableRandom(2);
        MmdbWriter writer = new MmdbWriter();
        for (int i = 0; i < 32; i++) {
            Map<String, String> record =
                    Map.of("country_code", List.of("CN", "SG", "DE").get(random.nextInt(3)));
            writer.add("192.0.2." + 8 * i + "/" + random.nextInt(29, 31), record);
            writer.add("2001:db8:" + Integer.toHexString(8 * i) + "::/" + random.nextInt(45, 47), record);
        }
        Path file = writer.write(directory.resolve("geo.mmdb"));
        GeoData data = MmdbFile.read(file);
        for (int i = 0; i < 60; i++) {
            int part = random.nextInt(256);
            String address = i % 2 == 0 ? "192.0.2." + part : "2001:db8:" + Integer.toHexString(part) + "::1";
            Process lookup = new ProcessBuilder("mmdblookup", "-f", file.toString(), "-i", address, "country_code")
                    .redirectErrorStream(true)
                    .start();
            String output = new String(lookup.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            lookup.waitFor();
            List<QuerySource.Geo> facts = data.locate(ip(address));
            assertThat(output)
                    .as(address)
                    .contains(
                            facts.isEmpty()
                                    ? "Could not find"
                                    : facts.get(0).toString().replace("country:", "\""));
        }
    }
}
