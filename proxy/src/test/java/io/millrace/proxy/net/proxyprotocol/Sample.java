package io.millrace.proxy.net.proxyprotocol;

import java.net.InetSocketAddress;

/** Addresses for tests. */
final class Sample {

    static final InetSocketAddress SOURCE = new InetSocketAddress("10.0.0.1", 12345);
    static final InetSocketAddress DESTINATION = new InetSocketAddress("10.0.0.2", 443);
    static final InetSocketAddress SOURCE_V6 = new InetSocketAddress("2001:db8::1", 12345);
    static final InetSocketAddress DESTINATION_V6 = new InetSocketAddress("2001:db8::2", 443);

    private Sample() {}

    static String text(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }
}
