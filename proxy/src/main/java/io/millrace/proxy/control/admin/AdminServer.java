package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server of the admin listener.
 *
 * <p>Threading: any thread, unless a method says otherwise. Limits: {@value #MOST_CONNECTIONS} connections, see {@link ConnectionLimit};
 * each has one request under way, so as many may wait to be done, and {@link Unsent} bounds their answers. Bodies of {@value #MOST_BODY} bytes, heads of {@value #MOST_HEAD}.
 */
public final class AdminServer implements AutoCloseable {

    static final int MOST_CONNECTIONS = 256;
    static final int MOST_BODY = 64 * 1024;
    static final int MOST_HEAD = 16 * 1024;
    private static final int MOST_LINE = 4096;

    private static final Duration FIRST_REQUEST_WAIT = Duration.ofMillis(100);
    private static final Duration ORDER_WAIT = Duration.ofSeconds(3);

    /** Long enough for a poller to ask again and be told that the connection ends, instead of racing with its close. */
    private static final Duration LAST_REQUEST_WAIT = Duration.ofSeconds(2);

    /** What each connection is told when others may ask than before, or nobody. */
    static final Object ACCESS_CHANGED = new Object();

    private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

    private final Crew crew;
    private final Routes routes;
    private final ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

    /** Null once it is closed. Threading: the loop, as soon as it listens. */
    private Access accessOrNull;

    private final OrderGate orders = new OrderGate();
    private final ConnectionLimit limit = new ConnectionLimit(MOST_CONNECTIONS);
    private final AcceptPause acceptPause = new AcceptPause();
    private Channel listening;

    /** From the offer to a successor on, each response ends its connection, so that few are left at the handover. */
    private volatile boolean upgrading;

    private volatile boolean handedOver;

    /**
     * Who works for the admin listener, from the start of the node to its end.
     *
     * @param waiting for questions that wait for others, lest all the rest wait as well
     * @param scraping for scrapes, which take seconds on a large, busy node
     * @param reloading for the order that waits, a reload: its thread keeps its priority, see {@code Admin.THREAD_PREFIX}
     * @param users for finding the user of a connection, which may take a pass over all sockets
     */
    public record Crew(
            EventLoop loop,
            Turns turns,
            Work work,
            Work waiting,
            Work scraping,
            Work reloading,
            Work users,
            EventClients events,
            Unsent unsent,
            Denials denials) {

        private Work workFor(Route route) {
            return switch (route.delay()) {
                case NONE, NEVER -> work;
                case WAITS -> route.isOrder() ? reloading : waiting;
                case SCRAPES -> scraping;
            };
        }
    }

    public AdminServer(Crew crew, List<Route> routes, Access access) {
        this.crew = crew;
        this.routes = new Routes(
                Stream.concat(routes.stream(), Console.routes().stream()).toList());
        this.accessOrNull = access;
    }

    /** Takes connections of a bound socket. Call it once. */
    public void listen(ServerSocketChannel socket) {
        listening = new ServerBootstrap()
                .group(crew.loop())
                .channelFactory(() -> socket)
                .option(ChannelOption.AUTO_READ, false)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel server) {
                        server.pipeline()
                                .addLast(acceptPause, new AcceptBackoff(), new PacedReads(crew.turns()), limit);
                    }
                })
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(EventClients.MOST_WAITING / 2, EventClients.MOST_WAITING))
                .childHandler(new Connections())
                .register()
                .syncUninterruptibly()
                .channel();
    }

    /** Loads what the first request needs, which takes a cold JVM longer than a poller waits. */
    public static void warmUp(Object report) {
        EmbeddedChannel channel =
                new EmbeddedChannel(new SmallWrites(), new HttpServerCodec(), new Requests(MOST_BODY));
        channel.writeInbound(Unpooled.copiedBuffer("GET / HTTP/1.1\r\nHost: a\r\n\r\n", StandardCharsets.US_ASCII));
        channel.writeOutbound(AdminConnection.response((Answer.Whole) Answer.json(report), true));
        channel.finishAndReleaseAll();
    }

    /** A successor starts. */
    public void beginUpgrade() {
        upgrading = true;
    }

    /** Stops accepting, and returns once no order runs. Later orders wait. Threading: any thread but the loop. */
    public void pause() throws IOException {
        crew.loop().submit(acceptPause::begin).syncUninterruptibly();
        // Most clients that have just connected can still be served in full.
        connections.newCloseFuture(AdminConnection::isNew).awaitUninterruptibly(FIRST_REQUEST_WAIT.toMillis());
        try {
            if (!orders.pause(ORDER_WAIT)) {
                throw new IOException("an admin request is still running after " + ORDER_WAIT.toSeconds() + " s");
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** The successor has failed. */
    public void resume() {
        upgrading = false;
        orders.resume();
        crew.loop().execute(acceptPause::end);
    }

    /** The successor serves: ends event streams, and redirects orders. Each open connection gets one more response. */
    public void release() {
        handedOver = true;
        orders.release();
        stopListening();
        recheckConnections();
    }

    /** Ends the connections that may not go on, soon. */
    public void recheckConnections() {
        crew.loop().execute(() -> connections.forEach(each -> each.pipeline().fireUserEventTriggered(ACCESS_CHANGED)));
    }

    boolean upgrading() {
        return upgrading;
    }

    boolean handedOver() {
        return handedOver;
    }

    /** Holds back the server channel's request for the next connection. Threading: the loop. */
    private static final class AcceptPause extends ChannelOutboundHandlerAdapter {
        private ChannelHandlerContext server;
        private boolean paused;

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            server = context;
        }

        @Override
        public void read(ChannelHandlerContext context) {
            if (!paused) {
                context.read();
            }
        }

        void begin() {
            paused = true;
            // Netty withdraws a pending read only when this option changes to false.
            server.channel().config().setAutoRead(true).setAutoRead(false);
        }

        void end() {
            if (paused) {
                paused = false;
                server.read();
            }
        }
    }

    private void stopListening() {
        if (listening != null) {
            listening.close().syncUninterruptibly();
        }
    }

    private final class Connections extends ChannelInitializer<Channel> {

        @Override
        protected void initChannel(Channel channel) {
            connections.add(channel);
            ServerTls tls = accessOrNull.tls();
            ChannelPipeline pipeline = channel.pipeline();
            pipeline.addLast(new PacedReads(crew.turns()));
            if (tls != null) {
                pipeline.addLast(new SslHandler(tls.newEngineOrNull(channel.alloc(), null, EcCurve.ALL)));
            }
            pipeline.addLast(
                    new SmallWrites(),
                    new HttpServerCodec(MOST_LINE, MOST_HEAD, MOST_BODY),
                    new Requests(MOST_BODY),
                    new AdminConnection(AdminServer.this, limit));
        }
    }

    /** Who may ask; null for nobody any more. Threading: the loop. */
    Access accessOrNull() {
        return accessOrNull;
    }

    /** Says who may ask from now on, also on connections that are there. Threading: any thread but the loop, which it waits for. */
    public void access(Access nextOrNull) {
        crew.loop()
                .submit(() -> {
                    accessOrNull = nextOrNull;
                    connections.forEach(each -> each.pipeline().fireUserEventTriggered(ACCESS_CHANGED));
                })
                .syncUninterruptibly();
    }

    Routes routes() {
        return routes;
    }

    EventClients events() {
        return crew.events();
    }

    Denials denials() {
        return crew.denials();
    }

    Unsent unsent() {
        return crew.unsent();
    }

    ChannelFuture send(Channel client, Route route, Answer.Large large, long requestedNanos) {
        return BodyWriter.send(client, large, requestedNanos, crew.workFor(route), crew.turns());
    }

    /** Calls {@code then} on the loop: with null for one of the {@link Operators}, else with the refusal. */
    void checkUser(Channel client, Consumer<Answer> then) {
        crew.users()
                .order(
                        () -> {
                            try {
                                Operators.require(client);
                                return null;
                            } catch (Problem refused) {
                                return Answer.of(refused);
                            } catch (RuntimeException | Error bug) {
                                return internalError(bug);
                            }
                        },
                        then);
    }

    /** Has a request be done; the answer is given to {@code then} on the loop. Threading: the loop. */
    void perform(Route route, Call call, Consumer<Answer> then) {
        Work work = crew.workFor(route);
        Consumer<Answer> whenDone = answer -> {
            if (answer instanceof Answer.Deferred deferred) {
                deferred.response().exceptionally(AdminServer::internalError).thenAcceptAsync(then, crew.loop());
            } else {
                then.accept(answer);
            }
        };
        if (route.forAll() || route.delay() == Route.Delay.NEVER) {
            then.accept(answer(route, call));
        } else if (route.isOrder()) {
            Supplier<Answer> order = () -> answer(route, call);
            boolean waits = route.delay() == Route.Delay.WAITS;
            work.order(() -> waits ? orders.runLockedOut(order) : orders.run(order), whenDone);
        } else {
            work.question(Question.of(route, call), () -> answer(route, call), whenDone);
        }
    }

    /**
     * All that an answer depends on.
     *
     * @param fieldsOrNull where a client's fields say whether and from where on events are to be streamed
     */
    private record Question(
            Route route,
            boolean masked,
            Map<String, String> names,
            Map<String, List<String>> query,
            HttpHeaders fieldsOrNull) {

        static Question of(Route route, Call call) {
            return new Question(
                    route,
                    call.caller().mayBeOutsider(),
                    call.names(),
                    call.query(),
                    route.streams() ? call.fields() : null);
        }
    }

    private static Answer answer(Route route, Call call) {
        try {
            return route.action().answer(call);
        } catch (Problem refused) {
            return Answer.of(refused);
        } catch (RuntimeException | Error bug) {
            return internalError(bug);
        }
    }

    static Answer internalError(Throwable bug) {
        LOG.error("a request to the admin listener failed by a bug in Millrace", bug);
        return Answer.of(new Problem(
                HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error in Millrace; see the node's log"));
    }

    /** Ends its connections as well, each after the answer under way. */
    @Override
    public void close() {
        stopListening();
        if (handedOver) {
            connections.newCloseFuture().awaitUninterruptibly(LAST_REQUEST_WAIT.toMillis());
        }
        access(null);
    }
}
