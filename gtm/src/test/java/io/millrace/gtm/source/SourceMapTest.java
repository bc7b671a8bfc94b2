package io.millrace.gtm.source;

import static io.millrace.gtm.testing.TrafficSamples.ip;
import static io.millrace.gtm.testing.TrafficSamples.policy;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Block;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.zone.ServiceQuery;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SourceMapTest {
    /** The property test varies this many bits of an address, so that it can try them all. */
    private static final int WINDOW = 8;

    private static final List<GeoField> FIELDS = List.of(GeoField.values());

    private static String match(String address, AccessPolicy... policies) {
        Block point = Block.of(ip(address), 128);
        int match = new SourceMap(new GtmService("s", 1, List.of(policies)))
                .match(GeoData.NONE, point.ipv6(), point.high(), point.low());
        return "policy " + SourceMap.policy(match) + " scope " + SourceMap.scopeBits(match);
    }

    @ParameterizedTest
    @CsvSource({
        "10.1.2.3, policy 2 scope 24",
        "10.1.3.0, policy 1 scope 24",
        "10.200.0.1, policy 1 scope 9",
        "11.0.0.1, policy 0 scope 8",
        "255.255.255.255, policy 2 scope 32",
        "2001:db8::1, policy 2 scope 128",
        "2001:db8:8000::, policy 1 scope 33",
        "8000::, policy 0 scope 1"
    })
    void theLongestPrefixWinsAndTheScopeStopsAtOtherPolicies(String address, String expected) {
        assertThat(match(
                        address,
                        policy("", "p", ""),
                        policy("10.0.0.0/8 2001:db8::/32", "p", ""),
                        policy("10.1.2.0/24 255.255.255.255/32 2001:db8::1/128", "p", "")))
                .isEqualTo(expected);
    }

    @Test
    void theScopeIsZeroWhereTheSourceDoesNotMatter() {
        assertThat(match("10.0.0.1", policy("10.0.0.0/8 country:CN", "p", ""))).isEqualTo("policy 0 scope 0");
        assertThat(match("::1", policy("10.0.0.0/8", "p", ""), policy("", "p", "")))
                .isEqualTo("policy 1 scope 0");
        assertThat(match("1.1.1.1", policy("0.0.0.0/0", "p", ""), policy("", "p", "")))
                .isEqualTo("policy 0 scope 0");
    }

    @Test
    void theLastPolicyTakesSourcesThatMatchNone() {
        assertThat(match("200.0.0.1", policy("10.0.0.0/8", "p", ""), policy("11.0.0.0/8", "p", "")))
                .isEqualTo("policy 1 scope 1");
    }

    @ParameterizedTest
    @CsvSource({
        "192.168.1.0, policy 1 scope 16",
        "172.31.0.0, policy 1 scope 12",
        "100.64.0.0, policy 1 scope 10",
        "127.0.0.0, policy 1 scope 8",
        "fd00:1::, policy 1 scope 7",
        "10.0.0.0, policy 1 scope 16",
        "10.1.0.0, policy 2 scope 16",
        "172.32.0.0, policy 0 scope 11",
        "193.0.0.0, policy 0 scope 8",
        "2001:db8::, policy 0 scope 3"
    })
    void theResolverDecidesForAPrivateSubnetThatNoPolicyNames(String subnet, String expected) {
        assertThat(matchSubnet(
                        subnet,
                        GeoData.NONE,
                        policy("", "p", ""),
                        policy("203.0.113.0/24", "p", ""),
                        policy("10.1.0.0/16", "p", "")))
                .isEqualTo(expected);
    }

    @Test
    void aPrivateSubnetCanBeNamedByTheFallbackPolicyOrByGeoipData() {
        AccessPolicy resolvers = policy("203.0.113.0/24", "p", "");
        GeoData.Builder geo = new GeoData.Builder();
        geo.add(Block.of(ip("10.0.0.0"), 8), GeoField.COUNTRY, Geo.code("SG"));

        assertThat(matchSubnet("10.1.0.0", GeoData.NONE, resolvers, policy("10.0.0.0/8", "p", "")))
                .isEqualTo("policy 1 scope 8");
        assertThat(matchSubnet("10.1.0.0", geo.build(), resolvers, policy("country:SG", "p", "")))
                .isEqualTo("policy 1 scope 8");
        assertThat(matchSubnet("10.1.0.0", GeoData.NONE, resolvers)).isEqualTo("policy 0 scope 0");
    }

    /** The resolver is 203.0.113.53. */
    private static String matchSubnet(String subnet, GeoData geo, AccessPolicy... policies) {
        ServiceQuery query = ServiceQuery.of(ServiceQuery.Type.A, ip(subnet), 0)
                .viaResolver(ServiceQuery.of(ServiceQuery.Type.A, ip("203.0.113.53"), 0));
        int match = new SourceMap(new GtmService("s", 1, List.of(policies))).match(geo, query);
        return "policy " + SourceMap.policy(match) + " scope " + SourceMap.scopeBits(match);
    }

    /** The window is at the start, the middle and the end of each family, and across the two halves of IPv6. */
    @ParameterizedTest
    @CsvSource({"false, 0", "false, 16", "false, 24", "true, 0", "true, 60", "true, 120"})
    void agreesWithALinearSearchAndNoScopeCoversTwoPolicies(boolean ipv6, int offset) {
        for (int seed = 0; seed < 40; seed++) {
            World world = new World(ipv6, offset, new SplittableRandom(seed));
            SourceMap map = new SourceMap(world.service);
            int[] expected =
                    IntStream.range(0, 1 << WINDOW).map(world::expectedPolicy).toArray();
            for (int point = 0; point < expected.length; point++) {
                Block address = world.block(point, WINDOW);
                int match = map.match(world.geo, ipv6, address.high(), address.low());
                int free = WINDOW - Math.max(0, SourceMap.scopeBits(match) - offset);
                int first = point >> free << free;
                boolean uniform =
                        Arrays.stream(expected, first, first + (1 << free)).allMatch(p -> p == SourceMap.policy(match));
                boolean leavesWindow = SourceMap.scopeBits(match) < offset;
                assertThat(free >= 0 && uniform && (!leavesWindow || expected[point] == world.service.fallbackIndex()))
                        .as("seed %d, address %s", seed, address)
                        .isTrue();
            }
        }
    }

    /** Random policies and two random databases within a window of address bits. */
    private static final class World {
        private final boolean ipv6;
        private final int offset;
        private final Map<QuerySource, Integer> owners = new HashMap<>();
        private final int[][] facts = new int[FIELDS.size()][1 << WINDOW];
        final GtmService service;
        final GeoData geo;

        World(boolean ipv6, int offset, SplittableRandom random) {
            this.ipv6 = ipv6;
            this.offset = offset;
            Set<Geo> named = new HashSet<>();
            for (int i = random.nextInt(12); i > 0; i--) {
                owners.put(block(random.nextInt(1 << WINDOW), random.nextInt(1, WINDOW + 1)), random.nextInt(4));
            }
            for (int i = random.nextInt(6); i > 0; i--) {
                Geo fact = new Geo(FIELDS.get(random.nextInt(3)), random.nextInt(1, 4));
                owners.put(fact, random.nextInt(4));
                named.add(fact);
            }
            service = new GtmService(
                    "s", 1, IntStream.range(0, 4).mapToObj(this::policyNumber).toList());
            geo = database(random).orElse(database(random)).retain(named);
        }

        private AccessPolicy policyNumber(int number) {
            List<QuerySource> sources = owners.keySet().stream()
                    .filter(source -> owners.get(source) == number)
                    .toList();
            return new AccessPolicy("p" + number, sources, List.of("p"), List.of(), Duration.ZERO, false);
        }

        private GeoData database(SplittableRandom random) {
            GeoData.Builder builder = new GeoData.Builder();
            for (int first = 0; first < 1 << WINDOW; ) {
                int free = Math.min(random.nextInt(6), Integer.numberOfTrailingZeros(first));
                for (int field = 0; field < facts.length; field++) {
                    int value = random.nextInt(4);
                    builder.add(block(first, WINDOW - free), FIELDS.get(field), value);
                    for (int point = first; point < first + (1 << free); point++) {
                        facts[field][point] = facts[field][point] == 0 ? value : facts[field][point];
                    }
                }
                first += 1 << free;
            }
            return builder.build();
        }

        Block block(int point, int bits) {
            BigInteger address = BigInteger.valueOf(point >> (WINDOW - bits)).shiftLeft(128 - offset - bits);
            return new Block(ipv6, address.shiftRight(64).longValue(), address.longValue(), offset + bits);
        }

        int expectedPolicy(int point) {
            List<QuerySource> candidates = new ArrayList<>();
            for (int bits = WINDOW; bits > 0; bits--) {
                candidates.add(block(point, bits));
            }
            for (int field = 0; field < facts.length; field++) {
                candidates.add(new Geo(FIELDS.get(field), facts[field][point]));
            }
            return candidates.stream()
                    .filter(owners::containsKey)
                    .findFirst()
                    .map(owners::get)
                    .orElse(service.fallbackIndex());
        }
    }
}
