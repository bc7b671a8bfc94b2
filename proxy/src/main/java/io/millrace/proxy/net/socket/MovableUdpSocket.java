package io.millrace.proxy.net.socket;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** The kernel's socket behind a {@link UdpLink}, in an upgrade. Threading: its worker. */
@NullMarked
public interface MovableUdpSocket {

    /** The file descriptor, which also names the socket to the successor. */
    int descriptor();

    /** Marks it as {@link #shared}, and keeps the descriptor open until {@link #unpin}, even if the link is closed. */
    void pin();

    void unpin();

    /** Whether another process may have a copy. */
    boolean shared();

    /** Leaves the peer's datagrams in the kernel. It makes no system call. */
    void pause();

    /** Receives again, or for the first time after it was taken over. */
    void resume() throws IOException;
}
