package io.millrace.proxy.control.admin;

import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.proxy.control.report.EventReport;
import io.millrace.proxy.net.loop.WallClock;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Clients that are told of events as they happen.
 *
 * <p>Threading: the loop, but for what the journal calls. Limits: {@value #MOST} clients; one that has not taken {@value #MOST_WAITING}
 * bytes is cut, and comes back with the id of the last event that it knows; so is one with {@value #FEW_WAITING} when {@link Unsent} is full.
 * News is gathered for 100 ms, so that a storm of it is a few writes for each client, and told to {@value #AT_ONCE} clients in a turn.
 * <br>Spec: the server-sent events of HTML. An id is the start of this process and the sequence of the event, so that one of an earlier
 * process is known as such.
 */
public final class EventClients implements Journal.Listener {

    /** The comment that ends a stream when a successor has taken over. */
    public static final String UPGRADED = ": upgraded";

    static final int MOST = 100;
    static final int MOST_WAITING = 2 << 20;
    static final int FEW_WAITING = 32 << 10;

    /** Writes of some 25 µs each: together as much as follows from a request. */
    static final int AT_ONCE = 8;

    /** What a client is told that knows nothing yet. */
    private static final int FIRST_EVENTS = 100;

    private static final long GATHERING_MILLIS = 100;
    private static final long HEARTBEAT_SECONDS = 15;

    private final EventLoop loop;
    private final Turns turns;
    private final Journal journal;
    private final Unsent unsent;
    private final String process = Long.toString(WallClock.source().millis(), Character.MAX_RADIX);

    /*
     * All clients know the same: everything up to `toldUpTo`. Whoever comes is told what he misses of that, and from then on what all
     * are told. An event whose times were measured after it was told is told again.
     */
    private final Set<Channel> clients = new HashSet<>();
    private final Set<Long> changed = new HashSet<>();
    private long toldUpTo;
    private boolean gathering;
    private volatile boolean any;

    public EventClients(EventLoop loop, Turns turns, Journal journal, Unsent unsent) {
        this.loop = loop;
        this.turns = turns;
        this.journal = journal;
        this.unsent = unsent;
        journal.listen(this);
        loop.scheduleAtFixedRate(() -> tell(":\n\n"), HEARTBEAT_SECONDS, HEARTBEAT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void onTransition(Transition transition) {
        if (any && !loop.isShuttingDown()) {
            loop.execute(this::gather);
        }
    }

    @Override
    public void onMeasured(Transition transition) {
        if (any && !loop.isShuttingDown()) {
            loop.execute(() -> {
                changed.add(transition.sequence());
                gather();
            });
        }
    }

    private void gather() {
        if (!gathering) {
            gathering = true;
            loop.schedule(this::tellNews, GATHERING_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void tellNews() {
        gathering = false;
        List<Transition> latest = journal.latest();
        String news = text(latest, event -> event.sequence() > toldUpTo || changed.contains(event.sequence()));
        toldUpTo = latest.isEmpty() ? 0 : latest.get(latest.size() - 1).sequence();
        changed.clear();
        if (!news.isEmpty()) {
            tell(news);
        }
    }

    private void tell(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        List<Channel> all = List.copyOf(clients);
        for (int from = 0; from < all.size(); from += AT_ONCE) {
            List<Channel> some = all.subList(from, Math.min(from + AT_ONCE, all.size()));
            turns.take(() -> some.forEach(client -> tell(client, bytes)));
        }
    }

    private void tell(Channel client, byte[] bytes) {
        if (keepsUp(client)) {
            write(client, bytes);
        } else {
            client.close();
        }
    }

    private boolean keepsUp(Channel client) {
        long waiting = MOST_WAITING - client.bytesBeforeUnwritable();
        return waiting < (unsent.isFull() ? FEW_WAITING : MOST_WAITING);
    }

    private void write(Channel client, byte[] bytes) {
        unsent.add(bytes.length, client.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes))));
    }

    boolean full() {
        return clients.size() >= MOST;
    }

    /** Tells a client what it does not know yet, and from here on what happens. Its answer has begun. */
    void add(Channel client, String lastEventOrNull) {
        if (clients.isEmpty()) {
            tellNews();
        }
        any = true;
        clients.add(client);
        client.closeFuture().addListener(closed -> remove(client));
        long after = lastEventOrNull == null ? toldUpTo - FIRST_EVENTS : sequence(lastEventOrNull);
        String missed = text(journal.latest(), event -> event.sequence() > after && event.sequence() <= toldUpTo);
        byte[] text = ("retry: 1000\n\n" + missed).getBytes(StandardCharsets.UTF_8);
        if (!unsent.hasRoomFor(text.length)) {
            client.close();
            return;
        }
        write(client, text);
        gather();
    }

    private void remove(Channel client) {
        clients.remove(client);
        any = !clients.isEmpty();
    }

    /** 0 for an id that is not of this process. */
    private long sequence(String id) {
        String own = process + "-";
        String sequence = id.startsWith(own) ? id.substring(own.length()) : "";
        return sequence.matches("[0-9]{1,18}") ? Long.parseLong(sequence) : 0;
    }

    private String text(List<Transition> events, Predicate<Transition> which) {
        StringBuilder text = new StringBuilder();
        for (Transition event : events) {
            if (which.test(event)) {
                String json = new String(Json.bytes(EventReport.of(event)), StandardCharsets.UTF_8);
                text.append("id: ").append(process).append('-').append(event.sequence());
                text.append("\ndata: ").append(json).append("\n\n");
            }
        }
        return text.toString();
    }
}
