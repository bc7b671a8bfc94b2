package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code allow-file} and {@code deny-file} are read, and read again. */
@NullMarked
final class AccessFileTest {
    private final Path main;
    private final Path list;

    AccessFileTest(@TempDir Path directory) throws IOException {
        main = directory.resolve("lb.yaml");
        list = directory.resolve("list.txt");
        routes(1, "deny-file: list.txt");
    }

    private void routes(int count, String access) throws IOException {
        Files.writeString(
                main,
                "listeners:\n  - name: web\n    bind: 127.0.0.1:80\n    protocol: http\n    routes:\n"
                        + IntStream.range(0, count)
                                .mapToObj(i -> "      - { match: { host: h%d.test }, pool: app, access: { %s } }\n"
                                        .formatted(i, access))
                                .collect(Collectors.joining())
                        + "pools: [ { name: app, endpoints: [ 10.0.0.1:80 ] } ]\n");
    }

    private static ConfigReader.Valid valid(ConfigReader.Result result) {
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    private static String problem(ConfigReader.Result result) {
        List<ConfigProblem> problems = ((ConfigReader.Invalid) result).problems();
        assertThat(problems).hasSize(1);
        return problems.getFirst().toString();
    }

    private AccessFile read() {
        return valid(ConfigReader.readFile(main)).text().accessFiles().getFirst();
    }

    private ConfigReader.Result reread(ConfigReader.Valid running) {
        return ConfigReader.rereadFile(main, running, () -> {});
    }

    private static List<RouteConfig> routesOf(ConfigReader.Valid read) {
        return read.config().listeners().getFirst().routes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n", "\r"})
    void readsFilesAsPeopleAndPublishersSaveThem(String lineEnd) throws IOException {
        String text = """
                \uFEFF; Published list, 2 sources
                # Büro; 10.9.9.9
                1.10.16.0/20 ; SBL256894

                \t203.0.113.7\u00a0 # scraper
                \uFEFF2001:DB8::/32;
                ;10.8.8.8
                ::ffff:203.0.113.7""";
        Files.writeString(list, text.replace("\n", lineEnd));

        assertThat(read().blocks().map(Cidr::toString))
                .containsExactly("1.10.16.0/20", "203.0.113.7/32", "2001:db8:0:0:0:0:0:0/32", "203.0.113.7/32");
    }

    @Test
    void quotesEmptyColumnsAndInvisibleCharactersChangeNoEntry() throws IOException {
        long seed = 119;
        Random random = new Random(seed);
        List<String> forms = List.of(
                "\"%s\"", "%s,,", "\"%s\",", "%s;;", "%s\t\t", "%s;scraper", ",,\n%s", "\u202a%s\u202c", "%s\u200b");
        List<Cidr> blocks = IntStream.range(0, 200)
                .mapToObj(_ -> block(random.nextInt(), 8 + random.nextInt(25)))
                .toList();
        Files.write(
                list,
                blocks.stream()
                        .map(block -> forms.get(random.nextInt(forms.size())).formatted(block))
                        .toList());

        assertThat(read().blocks()).as("seed %d", seed).containsExactlyElementsOf(blocks);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "x-UTF-16LE-BOM"})
    void utf16IsRefused(String charset) throws IOException {
        Files.writeString(list, "# list\r\n192.0.2.1\r\n", Charset.forName(charset));

        assertThat(problem(ConfigReader.readFile(main))).contains("line 1 (expected: a file saved as UTF-8");
    }

    @Test
    void aDenyFileThatWasTruncatedIsRefused() throws IOException {
        Files.writeString(list, "# nobody\n");
        ConfigReader.Valid running = valid(ConfigReader.readFile(main));
        Files.writeString(list, "");

        assertThat(running.warnings()).isEmpty();
        assertThat(problem(reread(running))).contains("it would deny nobody");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            example.com          | an IP address or block
            10.0.0.1 10.0.0.2    | one address or block on each line
            10.0.0.1,10.0.0.2    | one address or block on each line
            10.0.0.1;x;10.0.0.2  | one address or block on each line
            10.0.0.1-10.0.0.9    | one address or block on each line, and a range as blocks
            10.0.0.0;24          | / before a prefix length
            10.0.0.0,24          | the address or block alone, with # before other columns
            deny 10.0.0.1;       | the address or block alone, without nginx's allow or deny
            IP address           | an IP address or block such as 10.0.0.0/8 or 2001:db8::/32, or # before a title
            010.0.0.1            | an IP address or block
            <html>               | an IP address or block
            10.0.0.1; 10.1.0.0/16 | one address or block on each line
            10.0.0.5/8           | 10.0.0.0/8, no bit set behind the prefix
            10.0.0.0/33          | a prefix length of 0..32
            """)
    void aWrongLineIsNamedOnceHoweverManyRoutesUseIt(String line, String expected) throws IOException {
        routes(200, "deny-file: list.txt");
        Files.writeString(list, "# list\n192.0.2.1\n" + line + "\n");

        assertThat(problem(ConfigReader.readFile(main)))
                .contains("routes[0].access.deny-file: " + list + ": line 3: \"" + line + "\" (expected: " + expected);
    }

    @Test
    void aFileOfAnotherKindIsNotQuoted() throws IOException {
        Files.writeString(list, "# tokens\nann s3cret\n");

        assertThat(problem(ConfigReader.readFile(main)))
                .contains(list + ": line 2 (expected: ")
                .doesNotContain("s3cret");
    }

    @Test
    void aMissingOrHugeFileIsRefused() throws IOException {
        assertThat(problem(ConfigReader.readFile(main))).endsWith(list + ": no such file");
        try (RandomAccessFile huge = new RandomAccessFile(list.toFile(), "rw")) {
            huge.setLength(17 << 20);
        }
        assertThat(problem(ConfigReader.readFile(main))).contains("too large");
    }

    @Test
    void anAllowFileThatHasBecomeEmptyIsRefusedUnlessAllowStandsBesideIt() throws IOException {
        routes(1, "allow-file: list.txt");
        Files.writeString(list, "192.0.2.1");
        ConfigReader.Valid running = valid(reread(valid(ConfigReader.readFile(main))));
        Files.writeString(list, "# nobody\n");

        assertThat(problem(reread(running))).contains("every client would be denied");
        assertThat(problem(reread(running))).contains("every client would be denied");
        routes(1, "allow-file: list.txt, allow: 10.0.0.1");
        valid(reread(running));
        routes(1, "deny-file: list.txt");
        valid(reread(running));
    }

    @Test
    void routesShareOneCopyAndAreKeptUntilItChanges() throws IOException {
        routes(100, "deny-file: list.txt");
        Files.writeString(list, "192.0.2.1");
        ConfigReader.Valid first = valid(ConfigReader.readFile(main));
        ConfigReader.Valid same = valid(reread(first));

        assertThat(same.text().accessFiles())
                .singleElement()
                .isSameAs(first.text().accessFiles().getFirst());
        assertThat(routesOf(same).getLast()).isSameAs(routesOf(first).getLast());
        assertThat(same.text().sha256()).isEqualTo(first.text().sha256());

        Files.writeString(list, "nonsense");
        problem(reread(same));
        Files.writeString(list, "192.0.2.2");
        assertThat(same.text().isOnDisk(main)).isFalse();
        ConfigReader.Valid changed = valid(reread(same));
        ConfigReader.Valid fresh = valid(ConfigReader.readFile(main));

        assertThat(routesOf(changed)).isEqualTo(routesOf(fresh)).doesNotContainAnyElementsOf(routesOf(first));
        assertThat(changed.text().sha256())
                .isEqualTo(fresh.text().sha256())
                .isNotEqualTo(first.text().sha256());
        assertThat(changed.text().isOnDisk(main)).isTrue();
    }

    @Test
    void aLargeFileFindsTheLongestPrefixOfEveryAddress() throws IOException {
        long seed = 116;
        Random random = new Random(seed);
        List<Cidr> blocks = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            // Few /8s, the first and the last among them, so that blocks nest and share /16s.
            int address = ((random.nextInt(4) * 85) << 24) | random.nextInt(1 << 24);
            blocks.add(block(address, i % 100 == 0 ? 12 + random.nextInt(8) : 20 + random.nextInt(13)));
        }
        blocks.addAll(List.of(block(0, 32), block(-1, 32)));
        Files.write(list, blocks.stream().map(Cidr::toString).toList());
        Set<Cidr> model = new HashSet<>(blocks);
        AccessFile file = read();

        for (Cidr block : blocks) {
            int first = ByteBuffer.wrap(block.network().getAddress()).getInt();
            int behind = first + (1 << (32 - block.prefixBits()));
            for (int address : new int[] {first - 1, first, behind - 1, behind}) {
                int expected = IntStream.rangeClosed(12, 32)
                        .filter(bits -> model.contains(block(address, bits)))
                        .max()
                        .orElse(-1);
                assertThat(file.set().longestPrefix(block(address, 32).network().getAddress()))
                        .as("seed %d: %s", seed, address)
                        .isEqualTo(expected);
            }
        }
    }

    private static Cidr block(int address, int bits) {
        byte[] network =
                ByteBuffer.allocate(4).putInt(address & (-1 << (32 - bits))).array();
        return new Cidr(IpLiteral.ofBytes(network), bits);
    }
}
