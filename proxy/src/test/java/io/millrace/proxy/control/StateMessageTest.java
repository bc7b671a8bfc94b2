package io.millrace.proxy.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.transfer.TransferMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StateMessageTest {

    record Older(String name, Instant at) {}

    record Newer(String name, Instant at, long count) {}

    private static final StateMessage<Older> OLDER = new StateMessage<>("test/1", Older.class);
    private static final StateMessage<Newer> NEWER = new StateMessage<>("test/1", Newer.class);

    private final List<Object> received = new ArrayList<>();

    @Test
    void releasesReadEachOtherWhenAComponentIsAdded() {
        OLDER.receive(NEWER.of(new Newer("a", Instant.EPOCH, 7)), received::add);
        NEWER.receive(OLDER.of(new Older("b", Instant.EPOCH)), received::add);

        assertThat(received).containsExactly(new Older("a", Instant.EPOCH), new Newer("b", Instant.EPOCH, 0));
    }

    @Test
    void anotherKindIsLeftAndADamagedBodyIsSkipped() {
        assertThat(OLDER.receive(TransferMessage.of(new TransferMessage.Kind("test/2")), received::add))
                .isFalse();
        assertThat(OLDER.receive(
                        TransferMessage.of(new TransferMessage.Kind("test/1"), out -> out.writeLong(7)), received::add))
                .isTrue();
        assertThat(received).isEmpty();
    }
}
