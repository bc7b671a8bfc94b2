package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HpackAllocationTest {

    private static final int REQUESTS = 1000;

    private final FieldDecoder decoder = new FieldDecoder(1 << 16);
    private final RequestText text = new RequestText();
    private final RequestHead head = new RequestHead(new HeadRules(8192, 1024, 50, HeadRules.UnderscoreNames.DROP));

    @Test
    void anUnusedTableHoldsNoMemory() {
        assertThat(decoder.heldBytes()).isZero();
    }

    @Test
    void requestsThatKeepChangingTheTableAllocateNothing() throws Http2Exception, Http2Error {
        List<ByteBuf> blocks = varyingRequests(2 * REQUESTS);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        decode(blocks.subList(0, REQUESTS));
        long before = threads.getCurrentThreadAllocatedBytes();
        int complete = decode(blocks.subList(REQUESTS, blocks.size()));
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        assertThat(complete).isEqualTo(REQUESTS);
        // The smallest object takes 16 bytes.
        assertThat(allocated / REQUESTS).isLessThan(16);
    }

    private int decode(List<ByteBuf> blocks) throws Http2Error {
        int complete = 0;
        for (ByteBuf block : blocks) {
            head.reset();
            text.begin(head, 4096, 40);
            decoder.decode(block, text);
            text.complete(true, null);
            complete += text.takeHead().advance() == Progress.COMPLETE ? 1 : 0;
        }
        return complete;
    }

    private static List<ByteBuf> varyingRequests(int count) throws Http2Exception {
        Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.NEVER_SENSITIVE, true, 64, 0);
        List<ByteBuf> blocks = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Http2Headers headers = new DefaultHttp2Headers()
                    .method("GET")
                    .scheme("https")
                    .authority("example.com")
                    .path("/items/" + i)
                    .add("cookie", "a=" + i, "b=1")
                    .add("authorization", "Bearer " + "token".repeat(100) + i);
            ByteBuf block = Unpooled.buffer();
            encoder.encodeHeaders(1, headers, block);
            blocks.add(block);
        }
        return blocks;
    }
}
