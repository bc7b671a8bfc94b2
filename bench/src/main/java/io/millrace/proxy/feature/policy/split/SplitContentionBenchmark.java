package io.millrace.proxy.feature.policy.split;

import io.millrace.bench.Contention;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.policy.PolicyScope;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Chooses one of two pools by weight. */
@NullMarked
public class SplitContentionBenchmark extends Contention {

    private final InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 4000);
    private final Client client = Client.of(address, address);
    private final Split split = new Split(
            new SplitConfig(List.of(new SplitConfig.Share("a", 9), new SplitConfig.Share("b", 1)), List.of()),
            pools("[ { name: a, endpoints: [ 10.0.0.1:80 ] }, { name: b, endpoints: [ 10.0.0.2:80 ] } ]")::named,
            new PolicyScope());

    @Override
    protected long operate(int thread, long count) {
        return split.pool(client).name().length();
    }
}
