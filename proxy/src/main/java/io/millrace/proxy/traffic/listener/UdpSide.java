package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.l4.udp.FlowCounts;
import io.millrace.proxy.traffic.l4.udp.FlowSeats;
import io.millrace.proxy.traffic.l4.udp.UdpCounters;
import io.millrace.proxy.traffic.l4.udp.UdpRelay;
import io.millrace.proxy.traffic.l4.udp.UdpSettings;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;

/** What a listener has for datagrams. Threading: any worker. */
final class UdpSide implements FlowSeats {

    private final String name;
    private final Supplier<UdpSettings> settings;
    private final Supplier<BandwidthGroup> bandwidthGroup;
    private final Admission process;
    private final FlowCounts counts = new FlowCounts();
    private final UdpCounters counters = new UdpCounters();
    private final ConcurrentMap<Integer, UdpRelay> relays = new ConcurrentHashMap<>();

    UdpSide(String name, Supplier<UdpSettings> settings, Supplier<BandwidthGroup> bandwidthGroup, Admission process) {
        this.name = name;
        this.settings = settings;
        this.bandwidthGroup = bandwidthGroup;
        this.process = process;
    }

    UdpCounters counters() {
        return counters;
    }

    /** Flows of all workers. */
    int open() {
        return counts.flows();
    }

    /** What serves the datagrams that come to {@code worker}. Threading: that worker. */
    UdpRelay relay(Worker worker) {
        UdpRelay known = relays.get(worker.index());
        if (known == null) {
            known = new UdpRelay(name, worker, settings, bandwidthGroup, counts, this, counters);
            relays.put(worker.index(), known);
        }
        return known;
    }

    @Override
    public boolean tryTake() {
        return process.tryEnterFlow();
    }

    @Override
    public void take() {
        process.enterFlow();
    }

    @Override
    public void giveBack() {
        process.leaveFlow();
    }
}
