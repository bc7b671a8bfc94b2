package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ProxyProtocolConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.NetworkList;
import java.time.Duration;
import java.util.List;

/** The keys of {@code proxy-protocol} of a listener. */
final class ProxyProtocolSpec {
    private static final int MAX_NETWORKS = 1000;

    private static final Key<List<Located<Cidr>>> FROM = Key.required(
            "from",
            NetworkList.ofBlocks(1, MAX_NETWORKS),
            "Proxies trusted to report the client's address. Connections from other addresses are closed");
    private static final Key<Duration> TIMEOUT = Key.withDefault(
            "timeout", Scalars.duration("100ms", "1m"), "5s", "Timeout from accept to the end of the PROXY header");

    static final Section SECTION = new Section(List.of(FROM, TIMEOUT));

    private ProxyProtocolSpec() {}

    /** Null where no header is expected. */
    static ProxyProtocolConfig buildOrNull(Values proxy) {
        return proxy == null
                ? null
                : new ProxyProtocolConfig(
                        proxy.items(FROM).stream().map(Located::value).toList(), proxy.of(TIMEOUT));
    }
}
