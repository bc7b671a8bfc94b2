package io.millrace.proxy.traffic.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworksTest {

    private static final int MANY = 10_000;

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8, 10.255.255.255, true",
        "10.0.0.0/8, 11.0.0.0, false",
        "10.0.0.0/8, 9.255.255.255, false",
        "192.168.4.0/22, 192.168.7.255, true",
        "192.168.4.0/22, 192.168.8.0, false",
        "128.0.0.0/1, 255.0.0.1, true",
        "128.0.0.0/1, 127.255.255.255, false",
        "0.0.0.0/0, 0.0.0.0, true",
        "0.0.0.0/0, 255.255.255.255, true",
        "0.0.0.0/0, ::1, false",
        "0.0.0.0/0, ::fffe:ffff:ffff, false",
        "0.0.0.0/0, ::1:0:0:0, false",
        "10.1.2.3/32, 10.1.2.3, true",
        "10.1.2.3/32, 10.1.2.2, false",
        "10.1.2.3, 10.1.2.4, false",
        "255.255.255.255, 255.255.255.255, true",
        "2001:db8::/32, 2001:db8:ffff::1, true",
        "2001:db8::/32, 2001:db9::, false",
        "2001:db8:0:8000::/49, 2001:db8:0:8fff::, true",
        "2001:db8:0:8000::/49, 2001:db8:0:7fff::, false",
        "::1/128, ::1, true",
        "::1/128, ::2, false",
        "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff, ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff, true",
        "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff, ffff:ffff:ffff:ffff:ffff:ffff:ffff:fffe, false",
        "::/0, ffff::, true",
        "::/0, ::, true",
        "::/0, 10.0.0.1, false",
        "::/64, 10.0.0.1, false",
        "10.0.0.0/8, ::ffff:10.1.1.1, true",
        "::ffff:10.0.0.0/104, 10.1.1.1, true",
        "::ffff:0:0/96, 255.0.0.1, true",
        "::ffff:10.0.0.1, 10.0.0.1, true",
    })
    void aBlockHoldsExactlyTheAddressesBehindItsPrefix(String block, String address, boolean inside)
            throws UnknownHostException {
        List<Cidr> blocks = List.of(Cidr.parse(block));
        InetAddress asked = InetAddress.getByName(address);
        assertThat(new Networks(blocks, List.of(), false).contains(asked)).isEqualTo(inside);
        assertThat(new Networks(List.of(), blocks, true).contains(asked)).isEqualTo(!inside);
    }

    @ParameterizedTest
    @CsvSource({
        "9.0.0.1, false",
        "10.0.0.1, true",
        "10.1.0.1, false",
        "10.1.2.3, true",
        "10.1.2.4, false",
        "10.2.0.0, true",
        "11.0.0.0, false",
        "2001:db8::1, false",
    })
    void theSmallestBlockDecidesWhicheverListItIsIn(String address, boolean inside) throws UnknownHostException {
        List<Cidr> in = List.of(Cidr.parse("10.1.2.3"), Cidr.parse("10.0.0.0/8"));
        List<Cidr> out = List.of(Cidr.parse("10.1.0.0/16"), Cidr.parse("0.0.0.0/0"));
        assertThat(new Networks(in, out, false).contains(InetAddress.getByName(address)))
                .isEqualTo(inside);
    }

    @Test
    void withoutBlocksAllAreOthers() {
        assertThat(new Networks(List.of(), List.of(), true).contains(IpLiteral.ofBytes(new byte[4])))
                .isTrue();
        assertThat(new Networks(List.of(), List.of(), false).contains(IpLiteral.ofBytes(new byte[16])))
                .isFalse();
    }

    /** Addresses that differ in few bits, so that blocks lie in one another and end where others begin. */
    @RepeatedTest(100)
    void agreesWithALookAtEachBlock(RepetitionInfo repetition) {
        int seed = repetition.getCurrentRepetition();
        Random random = new Random(seed);
        List<Cidr> in = new ArrayList<>();
        List<Cidr> out = new ArrayList<>();
        for (int i = random.nextInt(40); i > 0; i--) {
            Cidr block = block(random);
            if (!in.contains(block) && !out.contains(block)) {
                (random.nextBoolean() ? in : out).add(block);
            }
        }
        boolean others = random.nextBoolean();
        Networks networks = new Networks(in, out, others);
        for (int i = 0; i < 500; i++) {
            InetAddress address = address(random);
            assertThat(networks.contains(address))
                    .as("seed %d: %s in %s without %s, others %s", seed, address, in, out, others)
                    .isEqualTo(naively(address, in, out, others));
        }
    }

    @RepeatedTest(100)
    void behindAProxyOnlyTheBlocksWithoutItExclude(RepetitionInfo repetition) {
        int seed = repetition.getCurrentRepetition();
        Random random = new Random(seed);
        List<Cidr> blocks =
                Stream.generate(() -> block(random)).limit(30).distinct().toList();
        int allowed = random.nextInt(blocks.size());
        List<Cidr> in = blocks.subList(0, allowed);
        List<Cidr> out = blocks.subList(allowed, blocks.size());
        Networks networks = Networks.allowedBy(new AccessConfig(in, out));
        for (int i = 0; i < 200; i++) {
            InetAddress proxy = address(random);
            InetAddress client = address(random);
            List<Cidr> applying = out.stream()
                    .filter(block -> block.prefixBits() > 0 && !holds(block, proxy))
                    .toList();
            assertThat(networks.excludesBehind(proxy, client))
                    .as("seed %d: %s behind %s, in %s without %s", seed, client, proxy, in, out)
                    .isEqualTo(!naively(client, in, applying, true));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.2, 10.0.0.2, true",
        "10.0.0.2, 10.0.0.3, false",
        "10.0.0.2/31, 10.0.0.2, false",
        "2001:db8::1, 2001:db8::1, true",
        "2001:db8::/64, 2001:db8::1, true",
        "2001:db8::/63, 2001:db8::1, false",
    })
    void aBanIsADenyEntryForOneClient(String denied, String address, boolean banned) {
        AccessConfig access = new AccessConfig(List.of(Cidr.parse("192.0.2.1")), List.of(Cidr.parse(denied)));
        assertThat(Networks.allowedBy(access).bans(IpLiteral.parseOrNull(address)))
                .isEqualTo(banned);
    }

    private static Cidr block(Random random) {
        byte[] address = address(random).getAddress();
        int bits = address.length * 8;
        int prefix = random.nextInt(4) == 0 ? random.nextInt(bits + 1) : bits - random.nextInt(9);
        BigInteger masked = new BigInteger(1, address).shiftRight(bits - prefix).shiftLeft(bits - prefix);
        byte[] network = new byte[address.length];
        for (int i = 0; i < network.length; i++) {
            network[i] = masked.shiftRight(bits - 8 - 8 * i).byteValue();
        }
        return new Cidr(IpLiteral.ofBytes(network), prefix);
    }

    private static InetAddress address(Random random) {
        byte[] address = new byte[random.nextBoolean() ? 4 : 16];
        address[0] = (byte) (random.nextBoolean() ? 0 : 0xff);
        address[address.length / 2] = (byte) (random.nextBoolean() ? 0 : 0x80);
        address[address.length - 1] = (byte) random.nextInt(256);
        return IpLiteral.ofBytes(address);
    }

    private static boolean naively(InetAddress address, List<Cidr> in, List<Cidr> out, boolean others) {
        Cidr smallest = Stream.concat(in.stream(), out.stream())
                .filter(block -> holds(block, address))
                .reduce((one, other) -> one.prefixBits() > other.prefixBits() ? one : other)
                .orElse(null);
        return smallest == null ? others : in.contains(smallest);
    }

    private static boolean holds(Cidr block, InetAddress address) {
        byte[] network = block.network().getAddress();
        byte[] asked = address.getAddress();
        return network.length == asked.length
                && IntStream.range(0, block.prefixBits())
                        .allMatch(bit -> ((network[bit / 8] ^ asked[bit / 8]) & 0x80 >>> bit % 8) == 0);
    }

    /** Every second network of 24 bits is out; what it takes is bounded by the steps, not by the number. */
    @Test
    void tenThousandBlocksAreToldApart() {
        List<Cidr> out = IntStream.range(0, MANY)
                .mapToObj(i -> new Cidr(network(2 * i), 24))
                .toList();
        Networks networks = new Networks(List.of(), out, true);
        for (int i = 0; i < 2 * MANY; i++) {
            assertThat(networks.contains(network(i))).as("network %d", i).isEqualTo(i % 2 == 1);
        }
    }

    @Test
    void anAllowListRefusesOthersAndADenyListAdmitsThem() {
        List<Cidr> block = List.of(Cidr.parse("10.0.0.0/8"));
        Networks allowing = Networks.allowedBy(new AccessConfig(block, List.of()));
        Networks denying = Networks.allowedBy(new AccessConfig(List.of(), block));
        byte[] other = {11, 0, 0, 1};

        assertThat(allowing.contains(other)).isFalse();
        assertThat(denying.contains(other)).isTrue();
    }

    private static InetAddress network(int number) {
        return IpLiteral.ofBytes(new byte[] {10, (byte) (number >> 8), (byte) number, 0});
    }
}
