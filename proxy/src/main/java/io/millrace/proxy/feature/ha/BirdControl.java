package io.millrace.proxy.feature.ha;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Switches the routes of {@link BirdFile} on and off through BIRD's control socket. */
@NullMarked
final class BirdControl {

    /** A reply ends with a line whose code is followed by a space. Codes from 8000 are errors. */
    private static final Pattern LAST_LINE = Pattern.compile("[0-9]{4}(?: .*)?");

    private static final char FIRST_ERROR_CLASS = '8';

    private final Path socket;

    BirdControl(Path socket) {
        this.socket = socket;
    }

    /** Repeating the current state changes nothing. Each call connects anew, so BIRD may restart between calls. */
    void announce(boolean wanted) throws IOException {
        String command = (wanted ? "enable" : "disable") + " \"" + BirdFile.ROUTES + "*\"\n";
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            BufferedReader replies = new BufferedReader(Channels.newReader(channel, StandardCharsets.ISO_8859_1));
            readReply(replies);
            channel.write(StandardCharsets.US_ASCII.encode(command));
            readReply(replies);
        }
    }

    private static void readReply(BufferedReader replies) throws IOException {
        String line;
        do {
            line = replies.readLine();
            if (line == null) {
                throw new EOFException("BIRD closed the connection");
            }
        } while (!LAST_LINE.matcher(line).matches());
        if (line.charAt(0) >= FIRST_ERROR_CLASS) {
            throw new IOException("BIRD replied \"" + line + "\"");
        }
    }
}
