package io.millrace.proxy.cli.demo;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Two zones and two regions of sample servers and the control endpoint that stops, starts and slows them.
 *
 * <p>Ownership: who opens it closes it.
 */
public final class SampleSite implements AutoCloseable {

    /** How long a slow zone takes for a request. */
    public static final int SLOW_SECONDS = 4;

    private final DemoPorts ports;
    private final List<SampleZone> zones;
    private final ZoneControl control;

    private SampleSite(DemoPorts ports, List<SampleZone> zones, ZoneControl control) {
        this.ports = ports;
        this.zones = zones;
        this.control = control;
    }

    /** A site whose servers run. Errors: an exception that names the address that cannot be used; nothing is left open. */
    public static SampleSite open(DemoPorts ports) throws IOException {
        List<SampleZone> zones = List.of(SampleZone.of("zone-a", 0, ports), SampleZone.of("zone-b", 1, ports));
        List<SampleZone> regions = DemoRegions.servers(ports);
        List<SampleZone> all = Stream.concat(zones.stream(), regions.stream()).toList();
        try {
            for (SampleZone zone : all) {
                zone.start();
            }
            return new SampleSite(ports, all, ZoneControl.open(ports.control(), zones, regions));
        } catch (IOException failed) {
            all.forEach(SampleZone::stop);
            throw failed;
        }
    }

    /** Where it listens. */
    public DemoPorts ports() {
        return ports;
    }

    @Override
    public void close() {
        control.close();
        zones.forEach(SampleZone::stop);
    }
}
