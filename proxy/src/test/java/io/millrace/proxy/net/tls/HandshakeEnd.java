package io.millrace.proxy.net.tls;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** A test's wait for the end of one handshake. */
public final class HandshakeEnd implements HandshakeListener {
    private final CompletableFuture<TlsSocket> end = new CompletableFuture<>();
    private final Consumer<TlsSocket> then;

    public HandshakeEnd() {
        this(socket -> {});
    }

    /** @param then runs on the worker as soon as the handshake is done */
    public HandshakeEnd(Consumer<TlsSocket> then) {
        this.then = then;
    }

    @Override
    public void onHandshake(TlsSocket socket) {
        end.complete(socket);
        then.accept(socket);
    }

    @Override
    public void onHandshakeFailed(Throwable cause) {
        end.completeExceptionally(cause);
    }

    public boolean isOver() {
        return end.isDone();
    }

    /** The socket. Errors: {@link AssertionError} when the handshake fails, or takes too long. */
    public TlsSocket await() {
        try {
            return end.get(20, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            throw new AssertionError("the handshake is not done", e);
        }
    }

    /** Why it failed. Errors: {@link AssertionError} when it did not, or takes too long. */
    public Throwable awaitFailure() {
        try {
            throw new AssertionError("the handshake is done: " + end.get(20, TimeUnit.SECONDS));
        } catch (ExecutionException expected) {
            return expected.getCause();
        } catch (TimeoutException | InterruptedException e) {
            throw new AssertionError("the handshake does not end", e);
        }
    }
}
