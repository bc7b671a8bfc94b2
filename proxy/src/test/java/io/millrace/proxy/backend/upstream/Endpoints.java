package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import java.net.InetSocketAddress;

/** Endpoints in clear text, for tests of other packages. */
public final class Endpoints {
    private static final Endpoint.Way WAY = new Endpoint.Way(
            new UpstreamConfig(null, UpstreamProtocol.AUTO, new UpstreamHttp2Config(100, 4, 262_144), SendProxy.OFF),
            null);

    private Endpoints() {}

    public static Endpoint at(String pool, String zone, InetSocketAddress address) {
        return new Endpoint(new Endpoint.Identity(pool, zone, address, WAY), 1);
    }
}
