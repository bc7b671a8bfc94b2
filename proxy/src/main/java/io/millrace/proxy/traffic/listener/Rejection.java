package io.millrace.proxy.traffic.listener;

import org.jspecify.annotations.NullMarked;

/** The rule of a listener that keeps a client out. */
@NullMarked
enum Rejection {
    PROXY(EntranceFailure.UNTRUSTED_PROXY, "not among those whose PROXY header is believed"),
    ADDRESS(EntranceFailure.DENIED, "access does not let its address in"),
    BAN(EntranceFailure.BANNED, "its address is banned"),
    CERTIFICATE(EntranceFailure.HANDSHAKE_FAILED, "it has shown no certificate that client-auth accepts now");

    final EntranceFailure failure;
    final String reason;

    Rejection(EntranceFailure failure, String reason) {
        this.failure = failure;
        this.reason = reason;
    }
}
