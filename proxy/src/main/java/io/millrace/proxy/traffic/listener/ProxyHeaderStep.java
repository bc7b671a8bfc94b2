package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderReader;
import io.millrace.proxy.net.proxyprotocol.ProxyOutcome;
import io.millrace.proxy.net.proxyprotocol.ProxyRefusal;
import io.netty.buffer.ByteBuf;
import java.net.InetAddress;

/**
 * The header in which a proxy in front says whose connection this is, before anything else.
 *
 * <p>Limits: see {@link ProxyHeaderReader}. Errors: a sender that is not trusted is closed before one byte of it is read, anything
 * but a header of a trusted one with the byte that shows it.
 */
final class ProxyHeaderStep implements Step {

    private final ProxyHeaderRule rule;
    private ProxyHeaderReader reader = new ProxyHeaderReader();

    ProxyHeaderStep(ProxyHeaderRule rule) {
        this.rule = rule;
    }

    @Override
    public long limitNanos() {
        return rule.limitNanos();
    }

    @Override
    public void begin(Entrance entrance) {
        InetAddress sender = entrance.client().address().getAddress();
        if (!rule.from().contains(sender)) {
            entrance.refuse(Rejection.PROXY);
        }
    }

    @Override
    public void onData(Entrance entrance, ByteBuf in) {
        ProxyOutcome outcome = reader.readOrNull(in);
        if (outcome instanceof ProxyRefusal refusal) {
            entrance.refuse(EntranceFailure.BAD_PROXY_HEADER, refusal.reason());
        } else if (outcome instanceof ProxyHeader header) {
            if (header.hasAddresses()) {
                entrance.client(entrance.client().restored(header));
            }
            entrance.stepDone();
        }
    }

    @Override
    public int heldBytes() {
        return reader.heldBytes();
    }

    @Override
    public void dispose() {
        reader = null;
    }
}
