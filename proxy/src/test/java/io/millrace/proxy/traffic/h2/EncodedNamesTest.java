package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Names that resemble those of the static table are encoded as themselves, in lower case. */
class EncodedNamesTest {

    private static final String TOKEN = "!#$%&'*+-.^_`|~09azAZmM";

    @Test
    void everyNameComesBackInLowerCase() throws Http2Error {
        SplittableRandom random = new SplittableRandom(1);
        DecodedHeader[] table = StaticNames.table();
        for (int round = 0; round < 20_000; round++) {
            String known = HpackPropertyTest.text(table[random.nextInt(14, table.length)]);
            String name = resembling(known.substring(0, known.indexOf('=')), random);
            byte[] bytes = FieldOctets.ascii("x" + name + ": Value".repeat(random.nextInt(3)));
            ByteBuf out = Unpooled.buffer(1);
            FieldEncoder.field(out, bytes, 1, 1 + name.length(), bytes, 0, 1, false);
            List<String> decoded = new ArrayList<>();
            new FieldDecoder(1000).decode(out, line -> decoded.add(HpackPropertyTest.text(line)));
            assertThat(decoded).containsExactly(name.toLowerCase(Locale.ROOT) + "=x");
        }
    }

    private static String resembling(String known, SplittableRandom random) {
        StringBuilder name = new StringBuilder(random.nextBoolean() ? known : known.toUpperCase(Locale.ROOT));
        char other = TOKEN.charAt(random.nextInt(TOKEN.length()));
        switch (random.nextInt(3)) {
            case 0 -> name.setLength(random.nextInt(1, name.length() + 1));
            case 1 -> name.setCharAt(random.nextInt(name.length()), other);
            default -> name.append(String.valueOf(other).repeat(random.nextInt(10)));
        }
        return name.toString();
    }
}
