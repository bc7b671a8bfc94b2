package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.tls.EcCurve;
import io.millrace.proxy.net.tls.ServerTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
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

    /** What each connection is told when others may ask than before, or nobody. */
    static final Object ACCESS_CHANGED = new Object();

    private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

    private final Crew crew;
    private final Routes routes;
    private final ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

    /** Null once it is closed. Threading: the loop, as soon as it listens. */
    private Access accessOrNull;

    private Channel listening;

    /**
     * Who works for the admin listener, from the start of the node to its end.
     *
     * @param waiting for questions that wait for others, lest all the rest wait as well
     * @param reloading for the order that waits, a reload: its thread keeps its priority, see {@code Admin.THREAD_PREFIX}
     */
    public record Crew(
            EventLoop loop, Turns turns, Work work, Work waiting, Work reloading, EventClients events, Unsent unsent) {

        private Work workFor(Route route) {
            if (!route.waits()) {
                return work;
            }
            return route.isOrder() ? reloading : waiting;
        }
    }

    public AdminServer(Crew crew, List<Route> routes, Access access) {
        this.crew = crew;
        this.routes = new Routes(
                Stream.concat(routes.stream(), Console.routes().stream()).toList());
        this.accessOrNull = access;
    }

    /** Takes connections of a bound socket, and none of the one before any more. */
    public void listen(ServerSocketChannel socket) {
        stopListening();
        ConnectionLimit limit = new ConnectionLimit(MOST_CONNECTIONS);
        listening = new ServerBootstrap()
                .group(crew.loop())
                .channelFactory(() -> new NioServerSocketChannel(socket))
                .option(ChannelOption.AUTO_READ, false)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel server) {
                        server.pipeline().addLast(new PacedReads(crew.turns()), limit);
                    }
                })
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(EventClients.MOST_WAITING / 2, EventClients.MOST_WAITING))
                .childHandler(new Connections(limit))
                .register()
                .syncUninterruptibly()
                .channel();
    }

    private void stopListening() {
        if (listening != null) {
            listening.close().syncUninterruptibly();
        }
    }

    private final class Connections extends ChannelInitializer<Channel> {

        private final ConnectionLimit limit;

        Connections(ConnectionLimit limit) {
            this.limit = limit;
        }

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

    Unsent unsent() {
        return crew.unsent();
    }

    /** Has a request be done; the answer is given to {@code then} on the loop. Threading: the loop. */
    void perform(Route route, Call call, Consumer<Answer> then) {
        Work work = crew.workFor(route);
        if (route.forAll()) {
            then.accept(answer(route, call));
        } else if (route.isOrder()) {
            work.order(() -> answer(route, call), answer -> {
                if (answer instanceof Answer.Deferred deferred) {
                    deferred.response().thenAcceptAsync(then, crew.loop());
                } else {
                    then.accept(answer);
                }
            });
        } else {
            work.question(Question.of(route, call), () -> answer(route, call), then);
        }
    }

    /**
     * All that an answer depends on.
     *
     * @param fieldsOrNull where a client's fields say whether and from where on events are to be streamed
     */
    private record Question(
            Route route, Map<String, String> names, Map<String, List<String>> query, HttpHeaders fieldsOrNull) {

        static Question of(Route route, Call call) {
            return new Question(route, call.names(), call.query(), route.streams() ? call.fields() : null);
        }
    }

    private static Answer answer(Route route, Call call) {
        try {
            return route.action().answer(call);
        } catch (Problem refused) {
            return Answer.of(refused);
        } catch (RuntimeException | Error bug) {
            LOG.error("a request to the admin listener failed by a bug in Millrace", bug);
            return Answer.of(new Problem(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error in Millrace; see the node's log"));
        }
    }

    /** Ends its connections as well, each after the answer under way. */
    @Override
    public void close() {
        stopListening();
        access(null);
    }
}
