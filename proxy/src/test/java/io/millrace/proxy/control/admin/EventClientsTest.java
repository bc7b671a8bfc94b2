package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Journal;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EventClientsTest {

    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final EmbeddedChannel time = new EmbeddedChannel();
    private final Unsent unsent = new Unsent();
    private final EventClients events;

    EventClientsTest() {
        time.freezeTime();
        Turns turns = new Turns(time.eventLoop());
        events = new EventClients(time.eventLoop(), turns, new Journal(InstantSource.system()), unsent);
    }

    /** Somebody who is told of events, and takes them as long as he does. */
    private final class Client extends EmbeddedChannel {

        private boolean takes = true;

        Client() {
            config().setWriteBufferWaterMark(new WriteBufferWaterMark(1, EventClients.MOST_WAITING));
            events.add(this, null);
            releaseOutbound();
        }

        @Override
        protected void doWrite(ChannelOutboundBuffer waiting) throws Exception {
            if (takes) {
                super.doWrite(waiting);
            }
        }

        boolean wasTold() {
            return !outboundMessages().isEmpty();
        }

        Client thatLeaves(int bytes) {
            takes = false;
            writeAndFlush(Unpooled.wrappedBuffer(new byte[bytes]));
            return this;
        }
    }

    private void pass(long nanos) {
        time.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        time.runScheduledPendingTasks();
    }

    @Test
    void aCrowdIsToldAFewAtATime() {
        Client[] crowd =
                Stream.generate(Client::new).limit(2 * EventClients.AT_ONCE + 1).toArray(Client[]::new);
        pass(HEARTBEAT_NANOS);
        assertThat(Stream.of(crowd).filter(Client::wasTold)).hasSize(EventClients.AT_ONCE);
        pass(Turns.PAUSE_NANOS);
        assertThat(Stream.of(crowd).filter(Client::wasTold)).hasSize(2 * EventClients.AT_ONCE);
        pass(Turns.PAUSE_NANOS);
        assertThat(crowd).allMatch(Client::wasTold);
        Stream.of(crowd).forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @Test
    void whatClientsLeaveCounts() {
        Client slow = new Client().thatLeaves(1);
        pass(HEARTBEAT_NANOS);
        assertThat(unsent.hasRoomFor(Unsent.MOST)).isFalse();
        slow.close();
        assertThat(unsent.hasRoomFor(Unsent.MOST)).isTrue();
    }

    @Test
    void whenAllLeaveTooMuchThoseAreCutThatDoNotKeepUp() {
        Client slow = new Client().thatLeaves(EventClients.FEW_WAITING);
        Client quick = new Client();
        pass(HEARTBEAT_NANOS);
        assertThat(slow.isOpen()).isTrue();
        unsent.add(Unsent.MOST, time.newPromise());
        pass(HEARTBEAT_NANOS);
        assertThat(slow.isOpen()).isFalse();
        assertThat(quick.isOpen()).isTrue();
        quick.finishAndReleaseAll();
    }

    @Test
    void whoLeavesFarTooMuchIsCutInAnyCase() {
        Client slow = new Client().thatLeaves(EventClients.MOST_WAITING);
        pass(HEARTBEAT_NANOS);
        assertThat(slow.isOpen()).isFalse();
    }
}
