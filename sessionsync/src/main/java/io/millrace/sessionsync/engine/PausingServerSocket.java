package io.millrace.sessionsync.engine;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Retries a failed accept after a pause. JGroups would spin while no file descriptor is left. */
@NullMarked
class PausingServerSocket extends ServerSocket {
    private static final long PAUSE_MILLIS = 10;

    PausingServerSocket() throws IOException {}

    /** Fails only when the socket is closed or the thread is interrupted. */
    @Override
    public Socket accept() throws IOException {
        while (true) {
            try {
                return super.accept();
            } catch (IOException e) {
                if (isClosed() || !tryPause()) {
                    throw e;
                }
            }
        }
    }

    private static boolean tryPause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
