package io.millrace.proxy.feature.bans;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BanTableTest {

    static Ban ban(String address, long untilMillis) {
        Author ann = new Author("n0", "ann", "127.0.0.1", "scraper", 1);
        SharedRecord record = new SharedRecord(new RecordKey("ban/1", address), 1, "banned", ann, untilMillis);
        return new Ban(Block.parse(address), record, OverrideScope.NODE);
    }

    @Test
    void itCoversWhatAnAccessListOfTheSameBlocksHolds() {
        int covered = 0;
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            BanTable table = new BanTable();
            List<Block> banned = new ArrayList<>();
            for (int step = 0; step < 20; step++) {
                Block address = Block.of(randomAddress(random));
                Block block = random.nextInt(3) == 0 && !banned.isEmpty()
                        ? banned.get(random.nextInt(banned.size()))
                        : address.widenedTo(random.nextInt(address.prefixBits() + 1));
                assertThat(Block.parse(block.toString())).as("seed %d", seed).isEqualTo(block);
                table.set(block, banned.remove(block) || !banned.add(block) ? null : ban(block.toString(), 1));
            }
            Networks model = new Networks(
                    banned.stream().map(block -> Cidr.parse(block.toString())).toList(), List.of(), false);
            for (int i = 0; i < 50; i++) {
                byte[] address = randomAddress(random);
                assertThat(table.covers(address))
                        .as("seed %d: %s in %s", seed, IpLiteral.ofBytes(address), banned)
                        .isEqualTo(model.contains(address))
                        .isEqualTo(!table.covering(Block.of(address)).isEmpty());
                assertThat(table.overlapping(Block.of(address)))
                        .as("seed %d", seed)
                        .isEqualTo(table.newestFirst().stream()
                                .filter(ban -> ban.block().overlaps(Block.of(address)))
                                .toList());
                covered += table.covers(address) ? 1 : 0;
            }
        }
        assertThat(covered).isBetween(250, 2_250);
    }

    /** Few bits are set, so that addresses share long prefixes. */
    private static byte[] randomAddress(Random random) {
        byte[] address = new byte[random.nextBoolean() ? 4 : 16];
        address[0] = (byte) (random.nextInt(8) << 5);
        address[random.nextInt(address.length)] ^= (byte) (1 << random.nextInt(8));
        return address;
    }

    @Test
    void allSpellingsOfABlockHaveOneName() {
        assertThat(Block.parse("::ffff:203.0.113.7")).hasToString("203.0.113.7");
        assertThat(Block.parse("::ffff:203.0.113.0/120")).hasToString("203.0.113.0/24");
        assertThat(Block.parse("2001:DB8:0::1/128")).hasToString("2001:db8::1");
    }

    @Test
    void aReplacedBanExpiresAtItsNewTime() {
        BanTable table = new BanTable();
        Ban longer = ban("192.0.2.1", 20);
        table.set(longer.block(), ban("192.0.2.1", 10));
        table.set(longer.block(), longer);

        assertThat(table.expiredAt(19)).isEmpty();
        assertThat(table.expiredAt(20)).containsExactly(longer);
        table.set(longer.block(), null);
        assertThat(table.prefixLengths(true)).isEmpty();
    }
}
