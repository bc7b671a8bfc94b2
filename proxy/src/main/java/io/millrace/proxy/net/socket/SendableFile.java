package io.millrace.proxy.net.socket;

import io.netty.channel.DefaultFileRegion;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.NullMarked;

/** An open file for {@link TcpSocket#sendFile}. Ownership: the channel stays the caller's, who closes it after the last send. */
@NullMarked
public final class SendableFile {

    /** Netty's native call takes the file descriptor only from such an object. */
    final DefaultFileRegion region;

    public SendableFile(FileChannel channel) {
        region = new DefaultFileRegion(channel, 0, Long.MAX_VALUE);
    }
}
