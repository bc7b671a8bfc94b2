package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.OwnNameServer;
import io.millrace.proxy.config.value.FileRef;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code gtm} section.
 *
 * @param binds where the DNS server listens, on UDP and TCP
 * @param geoFiles the files of {@code traffic}, with their positions in the configuration
 * @param caFiles the CA certificates that health checks trust, by the name of the address pool
 * @param downQuorum how many nodes of a cluster must see an address down
 */
@NullMarked
public record GtmConfig(
        List<InetSocketAddress> binds,
        DnsServerConfig server,
        TrafficConfig traffic,
        List<FileRef> geoFiles,
        Map<String, FileRef> caFiles,
        DownQuorum downQuorum)
        implements OwnNameServer {

    public GtmConfig {
        binds = List.copyOf(binds);
        geoFiles = List.copyOf(geoFiles);
        caFiles = Collections.unmodifiableMap(new LinkedHashMap<>(caFiles));
    }

    /** Null for a configuration without the section. */
    public static @Nullable GtmConfig of(Config config) {
        return config.find(GtmConfig.class);
    }

    /** The address pools of a configuration; none without the section. */
    public static List<AddressPool> addressPools(Config config) {
        GtmConfig gtm = of(config);
        return gtm == null ? List.of() : gtm.traffic().pools();
    }
}
