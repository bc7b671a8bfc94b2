package io.millrace.proxy.control.admin;

import io.millrace.proxy.control.admin.Routes.Found;
import io.millrace.proxy.net.tls.keys.Trust;
import io.millrace.proxy.traffic.http.HttpDate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection: one request after the other, each complete before it is looked at. Who sends another one ahead of his answer
 * gets that answer, and then the end of the connection (RFC 9112, section 9.3.2).
 *
 * <p>Threading: the loop. Limits: {@value #PATIENCE_SECONDS} s from one answer to the end of the next request, and as long for a client to
 * take its answer; then the connection is closed, or earlier where {@link ConnectionLimit} needs its place.
 */
final class AdminConnection extends SimpleChannelInboundHandler<FullHttpRequest> {

    static final int PATIENCE_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(AdminConnection.class);

    private static final Problem TOO_MUCH_UNSENT = new Problem(
            HttpResponseStatus.SERVICE_UNAVAILABLE, "too many responses are queued for slow clients; try again later");

    private static final Problem CLIENT_LEFT = new Problem(
            HttpResponseStatus.BAD_REQUEST, "the client has ended its input (expected: an open connection for wait)");

    private static final Problem ACCESS_ENDED = new Problem(
            HttpResponseStatus.FORBIDDEN, "access to the admin API has changed during the wait; nothing has changed");

    private final AdminServer server;

    /** What was in force when the client came, by whose TLS he is known. */
    private final Access begun;

    /** The client CAs of that time; null for none. Their file can change without the configuration. */
    private final Trust begunTrust;

    private final ConnectionLimit limit;
    private ScheduledFuture<?> deadline;
    private boolean busy;
    private boolean ahead;
    private boolean inputEnded;
    private volatile boolean used;

    /** Whether the client is known to be one of the {@link Operators}. */
    private boolean operator;

    /** The target of the current request. */
    private String target = "/";

    /** The route of the current request, once it is found. */
    private Route route;

    /** When the current request came, by the ticker of the loop. */
    private long requestedNanos;

    /** The fields of the request whose answer are events as they come; null for none. */
    private HttpHeaders streaming;

    private FeedWriter feedOrNull;

    /** The last response that had to wait; null for none. */
    private Answer.Waiting waiting;

    AdminConnection(AdminServer server, ConnectionLimit limit) {
        this.server = server;
        this.begun = server.accessOrNull();
        this.begunTrust = clientTrustOrNull(begun);
        this.limit = limit;
    }

    /** Whether no request has come on a connection yet. Threading: any. */
    static boolean isNew(Channel channel) {
        AdminConnection connection = channel.pipeline().get(AdminConnection.class);
        return connection != null && !connection.used;
    }

    @Override
    public void channelActive(ChannelHandlerContext channel) {
        next(channel);
    }

    private void next(ChannelHandlerContext channel) {
        awaitClient(channel);
        channel.read();
    }

    private void awaitClient(ChannelHandlerContext channel) {
        cancelDeadline();
        deadline = channel.executor().schedule(() -> channel.close(), PATIENCE_SECONDS, TimeUnit.SECONDS);
        limit.awaits(channel.channel());
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext channel) {
        cancelDeadline();
        abandonWait();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext channel, FullHttpRequest request) {
        if (busy) {
            ahead = true;
            return;
        }
        busy = true;
        used = true;
        target = request.uri();
        requestedNanos = channel.executor().ticker().nanoTime();
        cancelDeadline();
        limit.awaitsNoLonger(channel.channel());
        boolean keepAlive = HttpUtil.isKeepAlive(request);
        try {
            refuseMalformed(request.decoderResult());
            Access access = server.accessOrNull();
            access.refuseForeign(request);
            Found found = findOrRefuse(channel, access, request);
            route = found.route();
            Caller caller = found.route().forAll()
                    ? new Caller(Caller.ANYBODY, "", false)
                    : access.caller(request.headers(), certifiedOrNull(channel), address(channel));
            if (!caller.mayUse(route)) {
                server.denials().ofReader(caller, route);
                throw caller.refusal();
            }
            byte[] body = ByteBufUtil.getBytes(request.content());
            Call call = new Call(
                    caller, found.names(), found.query(), request.headers().copy(), body);
            Consumer<Answer> respond = answer -> answer(channel, call, answer, keepAlive);
            if (found.route().privileged() && access.checksUsers()) {
                Operators.refuseProxied(request.headers());
                performForOperator(channel, found.route(), call, respond);
            } else {
                server.perform(found.route(), call, respond);
            }
        } catch (Problem refused) {
            answer(
                    channel,
                    Answer.of(refused),
                    keepAlive && request.decoderResult().isSuccess());
        }
    }

    private void performForOperator(ChannelHandlerContext channel, Route route, Call call, Consumer<Answer> respond) {
        if (operator) {
            server.perform(route, call, respond);
            return;
        }
        server.checkUser(channel.channel(), refusalOrNull -> {
            operator = refusalOrNull == null;
            if (operator) {
                server.perform(route, call, respond);
            } else {
                respond.accept(refusalOrNull);
            }
        });
    }

    /** Who has not shown who he is learns nothing of what there is. */
    private Found findOrRefuse(ChannelHandlerContext channel, Access access, FullHttpRequest request) throws Problem {
        try {
            return server.routes().find(request);
        } catch (Problem unknown) {
            access.caller(request.headers(), certifiedOrNull(channel), address(channel));
            throw unknown;
        }
    }

    private static void refuseMalformed(DecoderResult result) throws Problem {
        if (result.isSuccess()) {
            return;
        }
        Throwable cause = result.cause();
        if (cause instanceof TooLongHttpLineException) {
            throw new Problem(HttpResponseStatus.REQUEST_URI_TOO_LONG, "the request line is too long");
        }
        if (cause instanceof TooLongHttpHeaderException) {
            throw new Problem(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE, "the request headers are too large");
        }
        throw new Problem(HttpResponseStatus.BAD_REQUEST, "not a valid HTTP/1.1 request");
    }

    private static InetSocketAddress remote(ChannelHandlerContext channel) {
        return (InetSocketAddress) channel.channel().remoteAddress();
    }

    private static java.net.InetAddress address(ChannelHandlerContext channel) {
        return remote(channel).getAddress();
    }

    private static String certifiedOrNull(ChannelHandlerContext channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        try {
            return tls == null
                    ? null
                    : tls.engine().getSession().getPeerPrincipal().getName();
        } catch (SSLPeerUnverifiedException none) {
            return null;
        }
    }

    private void answer(ChannelHandlerContext channel, Call call, Answer answer, boolean keepAlive) {
        if (answer instanceof Answer.Whole whole) {
            boolean room = server.unsent().hasRoomFor(whole.body().length);
            answer(channel, room ? whole : Answer.of(TOO_MUCH_UNSENT), keepAlive);
        } else if (answer instanceof Answer.Large large) {
            if (server.unsent().hasRoomFor(BodyWriter.heldBytes(large))) {
                send(channel, large, keepAlive && mayGoOn() && !server.upgrading());
            } else {
                answer(channel, Answer.of(TOO_MUCH_UNSENT), keepAlive);
            }
        } else if (answer instanceof Answer.Waiting later) {
            await(channel, later, result -> answer(channel, call, result, keepAlive));
        } else if (answer instanceof Answer.Continued continued) {
            if (mayGoOn() && isStillAllowed(channel, call.fields())) {
                server.perform(
                        route.doing(continued.order()), call, result -> answer(channel, call, result, keepAlive));
            } else {
                answer(channel, Answer.of(ACCESS_ENDED), false);
            }
        } else if (answer instanceof Answer.Streamed streamed) {
            streaming = call.fields();
            feedOrNull = new FeedWriter(channel.channel(), streamed.feed(), server.unsent());
            stream(channel, feedOrNull::start);
        } else if (server.events().full()) {
            Problem full = new Problem(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "too many event stream clients (at most " + EventClients.MOST + ")");
            answer(channel, Answer.of(full), keepAlive);
        } else {
            streaming = call.fields();
            stream(channel, () -> server.events().add(channel.channel(), ((Answer.Events) answer).after()));
        }
    }

    private void await(ChannelHandlerContext channel, Answer.Waiting later, Consumer<Answer> then) {
        waiting = later;
        later.response().thenAcceptAsync(then, channel.executor());
        // Only a read notices that the client has left.
        channel.read();
        if (inputEnded || !channel.channel().isActive()) {
            abandonWait();
        }
    }

    private void abandonWait() {
        if (waiting != null) {
            waiting.response().complete(Answer.of(CLIENT_LEFT));
        }
    }

    private void answer(ChannelHandlerContext channel, Answer.Whole answer, boolean keepAlive) {
        if (answer.status().equals(HttpResponseStatus.UNAUTHORIZED)
                || answer.status().equals(HttpResponseStatus.FORBIDDEN)) {
            server.denials().count().increment();
        }
        send(channel, response(answer, keepAlive && mayGoOn()), keepAlive);
    }

    private void send(ChannelHandlerContext channel, FullHttpResponse response, boolean keepAlive) {
        awaitClient(channel);
        if (response.status().equals(HttpResponseStatus.TEMPORARY_REDIRECT)) {
            // The same target on a new connection reaches the successor.
            response.headers().set(HttpHeaderNames.LOCATION, target);
        }
        boolean last = server.upgrading();
        if (last) {
            HttpUtil.setKeepAlive(response, false);
        }
        int size = response.content().readableBytes();
        continueAfter(channel, channel.writeAndFlush(response), size, keepAlive && !last);
    }

    private void send(ChannelHandlerContext channel, Answer.Large large, boolean keepAlive) {
        awaitClient(channel);
        DefaultHttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        setCommonFields(head.headers(), large.type());
        HttpUtil.setContentLength(head, large.length());
        HttpUtil.setKeepAlive(head, keepAlive);
        channel.write(head);
        ChannelFuture sent = server.send(channel.channel(), route, large, requestedNanos);
        continueAfter(channel, sent, BodyWriter.heldBytes(large), keepAlive);
    }

    private void continueAfter(ChannelHandlerContext channel, ChannelFuture answered, int size, boolean keepAlive) {
        server.unsent().add(size, answered);
        answered.addListener(written -> {
            if (written.isSuccess() && keepAlive && !ahead && !inputEnded && mayGoOn()) {
                busy = false;
                next(channel);
            } else {
                channel.close();
            }
        });
    }

    static FullHttpResponse response(Answer.Whole answer, boolean keepAlive) {
        HttpResponseStatus status = answer.status();
        ByteBuf body = Unpooled.wrappedBuffer(answer.body());
        FullHttpResponse response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, body);
        setCommonFields(response.headers(), answer.type());
        HttpUtil.setContentLength(response, body.readableBytes());
        HttpUtil.setKeepAlive(response, keepAlive);
        if (status.equals(HttpResponseStatus.UNAUTHORIZED)) {
            response.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer");
        }
        return response;
    }

    private static void setCommonFields(HttpHeaders fields, String type) {
        fields.set(HttpHeaderNames.CONTENT_TYPE, type);
        fields.set(HttpHeaderNames.DATE, HttpDate.now());
        fields.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        fields.set("x-content-type-options", "nosniff");
        fields.set("content-security-policy", Console.POLICY);
    }

    private void stream(ChannelHandlerContext channel, Runnable start) {
        DefaultHttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        setCommonFields(response.headers(), "text/event-stream");
        HttpUtil.setTransferEncodingChunked(response, true);
        HttpUtil.setKeepAlive(response, feedOrNull == null);
        channel.write(response);
        start.run();
        // Nothing is to come but the end.
        channel.read();
        endUnlessLetIn(channel);
        if (inputEnded) {
            channel.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext channel, Object event) {
        if (event == AdminServer.ACCESS_CHANGED) {
            endUnlessLetIn(channel);
        } else if (event == ChannelInputShutdownEvent.INSTANCE) {
            // Epoll reports it at once, so a client that ends its input after the request still waits for the response.
            inputEnded = true;
            abandonWait();
            if (!busy || streaming != null) {
                channel.close();
            }
        } else {
            channel.fireUserEventTriggered(event);
        }
    }

    /** Ends a connection that may not go on, unless it has an answer under way, and events for somebody who would get none now. */
    private void endUnlessLetIn(ChannelHandlerContext channel) {
        if (streaming == null ? !busy && !mayGoOn() : !mayHear(channel)) {
            // The end of TLS takes a moment, in which no request counts.
            busy = true;
            if (feedOrNull != null) {
                feedOrNull.end(server.handedOver() ? "upgrade" : server.accessOrNull() == null ? "stop" : "access");
                return;
            }
            if (streaming != null && server.handedOver()) {
                channel.writeAndFlush(new DefaultLastHttpContent(
                        Unpooled.copiedBuffer(EventClients.UPGRADED + "\n\n", StandardCharsets.US_ASCII)));
            }
            channel.close();
        }
    }

    /** Whether more may be asked here: a certificate was judged by the TLS of its time. */
    private boolean mayGoOn() {
        Access access = server.accessOrNull();
        return access != null
                && Objects.equals(access.config().tls(), begun.config().tls())
                && Objects.equals(clientTrustOrNull(access), begunTrust);
    }

    private static Trust clientTrustOrNull(Access access) {
        return access.tls() == null ? null : access.tls().clientTrustOrNull();
    }

    private boolean mayHear(ChannelHandlerContext channel) {
        if (!mayGoOn() || server.handedOver()) {
            return false;
        }
        if (feedOrNull != null && server.accessOrNull().checksUsers()) {
            // A token that began this tap counts no longer.
            return operator;
        }
        return isStillAllowed(channel, streaming);
    }

    private boolean isStillAllowed(ChannelHandlerContext channel, HttpHeaders headers) {
        try {
            return server.accessOrNull()
                    .caller(headers, certifiedOrNull(channel), address(channel))
                    .mayUse(route);
        } catch (Problem unknown) {
            return false;
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
        // The message of a decoder's exception can quote the request, including its token.
        LOG.debug("an admin connection failed: {}", cause.getClass().getName());
        channel.close();
    }
}
