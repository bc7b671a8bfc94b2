package io.millrace.proxy.traffic.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.handler.codec.http3.QpackSensitivityDetector;
import io.netty.handler.codec.quic.QuicChannel;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Netty's QPACK without a dynamic table, as the model. Its classes are not public. */
final class NettyQpack {
    private final Object attributes;
    private final Object decoder = create("QpackDecoder", 0L, 0);

    NettyQpack() throws ReflectiveOperationException {
        // Netty asks the channel only for its event loop.
        EventLoop loop = new EmbeddedChannel().eventLoop();
        Object channel = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {QuicChannel.class}, (proxy, method, arguments) -> loop);
        attributes = create("QpackAttributes", channel, true);
    }

    byte[] encode(Http3Headers headers, boolean neverIndexed) throws ReflectiveOperationException {
        Object encoder = create("QpackEncoder", (QpackSensitivityDetector) (name, value) -> neverIndexed);
        ByteBuf out = Unpooled.buffer();
        call(encoder, "encodeHeaders", attributes, out, new UnpooledByteBufAllocator(false, true), 0L, headers);
        return ByteBufUtil.getBytes(out);
    }

    /** The lines, or null if Netty refuses the section. */
    List<String> decode(byte[] section) throws ReflectiveOperationException {
        List<String> lines = new ArrayList<>();
        BiConsumer<CharSequence, CharSequence> sink = (name, value) -> lines.add(name + ": " + value);
        try {
            call(decoder, "decode", attributes, 0L, Unpooled.wrappedBuffer(section), section.length, sink, null);
            return lines;
        } catch (InvocationTargetException refused) {
            return null;
        }
    }

    private static Object create(String name, Object... arguments) throws ReflectiveOperationException {
        Constructor<?> constructor = Stream.of(
                        Class.forName("io.netty.handler.codec.http3." + name).getDeclaredConstructors())
                .filter(each -> each.getParameterCount() == arguments.length)
                .findFirst()
                .orElseThrow();
        constructor.setAccessible(true);
        return constructor.newInstance(arguments);
    }

    private static void call(Object target, String name, Object... arguments) throws ReflectiveOperationException {
        Method method = Stream.of(target.getClass().getDeclaredMethods())
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow();
        method.setAccessible(true);
        method.invoke(target, arguments);
    }
}
