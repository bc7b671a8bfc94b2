package io.millrace.proxy.lab.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.discovery.ServiceRegistry.State;
import io.millrace.proxy.lab.soak.SteadyLoad;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A node that follows a registry under load, with two instances in the primary zone and one in the backup zone. Each
 * step ends with such a set, and fails if a request has failed.
 */
final class DiscoveryScenario implements AutoCloseable {
    static final String PRIMARY = "zone-a";
    static final String BACKUP = "zone-b";
    static final String ROLES = "zones: [ { name: zone-a }, { name: zone-b, role: backup } ]";

    private static final String STORED_SET = "state/discovery/shop.json";

    private final Path directory;
    private final ServiceRegistry registry;
    private final String source;
    private final String zones;
    private final List<ServiceInstance> instances = new ArrayList<>();
    private final DiscoveringNode node;
    private final SteadyLoad gets;
    private SteadyLoad posts;
    private int started;

    /**
     * @param source the key of {@code discovery} that names the registry, with its value
     * @param zones {@link #ROLES}, or empty for a source without these zones
     */
    DiscoveryScenario(Path directory, ServiceRegistry registry, String source, String zones) throws Exception {
        this.directory = directory;
        this.registry = registry;
        this.source = source;
        this.zones = zones;
        ServiceInstance.addAddresses();
        for (String zone : List.of(PRIMARY, PRIMARY, BACKUP)) {
            add(zone);
        }
        node = new DiscoveringNode(directory.resolve("first"), 9901, source, zones);
        awaitAllInstances(node);
        node.awaitTier(0);
        gets = load(node, ServiceInstance.GET);
        posts = load(node, ServiceInstance.POST);
    }

    /** Replaces one instance after the other. Each that gets traffic has a POST open while the registry removes it. */
    void replaceEveryInstance() throws Exception {
        for (ServiceInstance old : List.copyOf(instances)) {
            boolean getsTraffic = zones.isEmpty() || old.zone().equals(PRIMARY);
            ServiceInstance added = add(old.zone());
            awaitAllInstances(node);
            if (getsTraffic) {
                added.awaitRequest();
                old.holdPost();
            }
            registry.announce(old, State.TERMINATING);
            awaitOutOfService(old);
            remove(old);
            awaitAllInstances(node);
            old.releasePost();
            assertIdle(List.of(old));
            old.close();
            assertThat(getsTraffic || old.requests() == 0)
                    .as("the backup zone got no traffic")
                    .isTrue();
        }
        assertServing();
    }

    /** Only the registry knows of the loss: the instances go on passing their health checks. */
    void reportThePrimaryZoneNotReady() throws Exception {
        for (ServiceInstance each : in(PRIMARY)) {
            registry.announce(each, State.NOT_READY);
        }
        in(PRIMARY).forEach(this::awaitOutOfService);
        node.awaitTier(1);
        in(BACKUP).forEach(ServiceInstance::awaitRequest);
        assertIdle(in(PRIMARY));

        for (ServiceInstance each : in(PRIMARY)) {
            registry.announce(each, State.READY);
        }
        awaitFailback();
    }

    /** The zone dies before the registry knows, and returns with other addresses. */
    void loseThePrimaryZone() throws Exception {
        // A POST that a dying backend has received cannot be retried.
        assertThat(posts.endAndFailures()).isEmpty();
        in(PRIMARY).forEach(ServiceInstance::close);
        node.awaitTier(1);
        gets.awaitEveryClient();
        posts = load(node, ServiceInstance.POST);
        for (ServiceInstance each : in(PRIMARY)) {
            remove(each);
        }
        awaitAllInstances(node);
        in(BACKUP).forEach(ServiceInstance::awaitRequest);

        add(PRIMARY);
        add(PRIMARY);
        awaitFailback();
    }

    void freezeTheRegistry() throws Exception {
        registry.process().signal("STOP");
        try {
            assertServesWhileStale(node);
        } finally {
            registry.process().signal("CONT");
        }
        node.awaitStale(false);
        replaceOneInstance(node);
    }

    /** A second node starts meanwhile, with the set that the first one has stored. */
    void killAndRestartTheRegistry() throws Exception {
        registry.process().signal("KILL");
        registry.process().awaitExit();
        assertServesWhileStale(node);

        Path stored = directory.resolve("first").resolve(STORED_SET);
        Path copy = directory.resolve("second").resolve(STORED_SET);
        Poll.until(
                () -> addresses() + " in " + stored,
                () -> storedAddresses(stored).equals(addresses()));
        Files.createDirectories(copy.getParent());
        Files.copy(stored, copy);
        try (DiscoveringNode second = new DiscoveringNode(directory.resolve("second"), 9902, source, zones);
                SteadyLoad load = load(second, ServiceInstance.POST)) {
            load.awaitEveryClient();
            assertServesWhileStale(second);

            registry.start();
            node.awaitStale(false);
            second.awaitStale(false);
            assertThat(load.endAndFailures()).isEmpty();
            replaceOneInstance(node, second);
        }
    }

    /** Its pause leaves CPU time for the servers that start meanwhile. */
    private static SteadyLoad load(DiscoveringNode on, String request) {
        return new SteadyLoad(on.web(), request, 200, 10);
    }

    private static Set<String> storedAddresses(Path file) {
        try {
            return Set.copyOf(JsonApi.parse(Files.readString(file)).findValuesAsString("address"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void replaceOneInstance(DiscoveringNode... nodes) throws Exception {
        ServiceInstance old = in(PRIMARY).get(0);
        add(PRIMARY).awaitRequest();
        remove(old);
        for (DiscoveringNode each : nodes) {
            awaitAllInstances(each);
        }
        assertIdle(List.of(old));
        old.close();
    }

    private ServiceInstance add(String zone) throws Exception {
        ServiceInstance instance = new ServiceInstance(++started, zone);
        instances.add(instance);
        registry.announce(instance, State.NOT_READY);
        registry.announce(instance, State.READY);
        return instance;
    }

    private void remove(ServiceInstance instance) throws Exception {
        registry.announce(instance, State.REMOVED);
        instances.remove(instance);
    }

    private List<ServiceInstance> in(String zone) {
        return instances.stream().filter(each -> each.zone().equals(zone)).toList();
    }

    private Set<String> addresses() {
        return instances.stream().map(ServiceInstance::address).collect(Collectors.toSet());
    }

    private void awaitAllInstances(DiscoveringNode on) {
        on.awaitEndpoints(
                "exactly " + addresses() + ", all available",
                all -> all.keySet().equals(addresses())
                        && all.values().stream()
                                .allMatch(each ->
                                        each.get("availability").asString().equals("available")));
    }

    /** SRV records have no states, so there the endpoint disappears. */
    private void awaitOutOfService(ServiceInstance instance) {
        String address = instance.address();
        node.awaitEndpoints(
                address + " out of service",
                all -> source.startsWith("srv")
                        ? !all.containsKey(address)
                        : all.containsKey(address)
                                && !all.get(address)
                                        .get("availability")
                                        .asString()
                                        .equals("available"));
    }

    private void awaitFailback() {
        awaitAllInstances(node);
        in(PRIMARY).forEach(ServiceInstance::awaitRequest);
        node.awaitTier(0);
        assertIdle(in(BACKUP));
    }

    private void assertServesWhileStale(DiscoveringNode on) {
        on.awaitStale(true);
        assertThat(on.endpoints().keySet()).isEqualTo(addresses());
        in(PRIMARY).forEach(ServiceInstance::awaitRequest);
        assertServing();
    }

    /** Lets the open requests finish, and expects that none of the next 100 goes to these instances. */
    private void assertIdle(List<ServiceInstance> idle) {
        assertServing();
        List<Long> before = idle.stream().map(ServiceInstance::requests).toList();
        gets.awaitAnswers(100);
        assertServing();
        assertThat(idle.stream().map(ServiceInstance::requests))
                .as("requests to instances out of service")
                .isEqualTo(before);
    }

    private void assertServing() {
        gets.awaitEveryClient();
        posts.awaitEveryClient();
    }

    @Override
    public void close() {
        try (node) {
            assertThat(gets.endAndFailures()).as("failed GETs").isEmpty();
            assertThat(posts.endAndFailures()).as("failed POSTs").isEmpty();
        } finally {
            instances.forEach(ServiceInstance::close);
        }
    }
}
