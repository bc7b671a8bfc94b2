package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.JChannel;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.Test;

final class PruningBundlerTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    @Test
    void anAddressThatIsNoLongerAskedLosesItsThreadUntilItIsAskedAgain() throws Exception {
        PruningBundler bundler = new PruningBundler();
        TCP tcp = new TCP().setBindAddress(HERE).setBindPort(0).setBundler(bundler);
        Address former = new IpAddress(HERE, 1);
        Address present = new IpAddress(HERE, 2);
        try (JChannel channel = new JChannel(tcp)) {
            tcp.getDiagnosticsHandler().setEnabled(false);
            channel.connect("pruning");
            channel.send(new EmptyMessage(former));
            bundler.prune();
            assertThat(bundler.active()).contains(former + " alive=true");

            channel.send(new EmptyMessage(present));
            bundler.prune();
            assertThat(bundler.active()).contains(present + " alive=true").doesNotContain(former.toString());

            channel.send(new EmptyMessage(former));
            assertThat(bundler.active()).contains(former + " alive=true");
        }
    }
}
