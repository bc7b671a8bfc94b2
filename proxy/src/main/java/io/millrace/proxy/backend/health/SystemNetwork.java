package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.NetworkProber;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.SideLoop;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.socket.EpollProbeSockets;
import io.netty.channel.IoEventLoop;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The network of this machine, probed from a thread of its own. */
@NullMarked
final class SystemNetwork implements HealthNetwork {

    private static final Logger LOG = LoggerFactory.getLogger(SystemNetwork.class);
    private static final long ADDRESSES_VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SideLoop loop;
    private final Wire wire;
    private final NetworkProber prober;
    private volatile Set<InetAddress> addresses = Set.of();
    private volatile long listedNanos = NanoClock.now() - ADDRESSES_VALID_NANOS;

    SystemNetwork(Transport transport) {
        loop = new SideLoop("millrace-health", transport);
        wire = new Wire(
                loop.loop(), transport::newProbeChannel, transport::newDatagramChannel, EpollDomainSocketChannel::new);
        prober = new NetworkProber(
                wire, transport == Transport.EPOLL ? new EpollProbeSockets((IoEventLoop) loop.loop()) : null);
    }

    @Override
    public Wire wire() {
        return wire;
    }

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
        return prober.start(probe, target, listener);
    }

    @Override
    public boolean isLocal(InetAddress address) {
        if (address.isLoopbackAddress() || UnixAddress.isUnix(address)) {
            return true;
        }
        if (NanoClock.now() - listedNanos >= ADDRESSES_VALID_NANOS) {
            try {
                addresses = NetworkInterface.networkInterfaces()
                        .flatMap(NetworkInterface::inetAddresses)
                        .collect(Collectors.toSet());
            } catch (SocketException e) {
                LOG.debug("cannot list the addresses of this machine: {}", e.getMessage());
            }
            listedNanos = NanoClock.now();
        }
        return addresses.contains(address);
    }

    @Override
    public void forgetTrust(@Nullable Path caFile) {
        wire.loop().execute(caFile == null ? prober::forgetTrust : () -> prober.forgetTrust(caFile));
    }

    @Override
    public void close() {
        prober.stop();
        loop.close();
    }
}
