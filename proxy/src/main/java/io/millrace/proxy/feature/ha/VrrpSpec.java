package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionOrList;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.MachineTypes;
import io.millrace.proxy.config.value.Secret;
import io.millrace.proxy.feature.ha.HaConfig.VirtualAddress;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code ha.vrrp}. No value can end its line, quotation or block in Keepalived's file. */
@NullMarked
final class VrrpSpec {

    private static final int MAX_ITEMS = 64;

    private static final Key<String> INTERFACE =
            Key.required("interface", MachineTypes.INTERFACE, "Network interface that carries VRRP and the addresses");
    private static final Key<Integer> VRRP_ROUTER_ID = Key.required(
            "router-id", Scalars.whole(1, 255), "Virtual router ID: the same on all nodes, and unique on the network");
    private static final Key<Integer> PRIORITY = Key.withDefault(
            "priority", Scalars.whole(1, 254), "100", "The ready node with the highest priority takes over");
    private static final Key<Duration> INTERVAL = Key.withDefault(
            "interval",
            Scalars.duration("10ms", "40s"),
            "150ms",
            "Time between advertisements, in steps of 10ms. Another node takes over after three are missed");
    private static final Key<Boolean> PREEMPT = Key.withDefault(
            "preempt",
            Scalars.bool(),
            "false",
            "Take the addresses from a ready node with a lower priority, which breaks that node's connections");
    private static final Key<List<Located<InetAddress>>> PEERS = Key.optional(
            "peers",
            ListType.of("addresses", MachineTypes.IP, 0, MAX_ITEMS),
            "multicast",
            "The nodes' own addresses, for networks without multicast. This machine's are left out of the generated file");
    private static final Key<FileRef> PASSWORD_FILE = Key.optional(
            "password-file",
            new FileType(),
            "none",
            "Password for advertisements, which then use VRRP version 2. Only millrace ha keepalived reads it");
    private static final Key<HaConfig.AuthType> AUTH_TYPE = Key.withDefault(
            "auth-type",
            Scalars.oneOf(HaConfig.AuthType.class),
            "pass",
            "Send the password in clear text (pass), or sign with it (ah)");
    private static final Key<String> ADDRESS_INTERFACE = Key.optional(
            "address-interface", MachineTypes.INTERFACE, "interface", "Network interface that gets the addresses");
    private static final Key<String> SYNC_GROUP =
            Key.optional("sync-group", Scalars.name("a group"), "none", "Instances with the same group move together");
    private static final Key<InetAddress> SOURCE = Key.optional(
            "source", MachineTypes.IP, "the interface's primary address", "Source address of advertisements");

    private static final ScalarType<String> COMMAND = Scalars.text(
            "a program's absolute path and its arguments, without quotes, $ or braces",
            512,
            HaConfig.COMMAND_FORM,
            text -> text);
    private static final List<Key<String>> SCRIPTS = Stream.of("master", "backup", "fault", "stop", "any")
            .map(state -> Key.optional(
                    state,
                    new Secret<>(COMMAND),
                    "none",
                    state.equals("any")
                            ? "Run at every change, with the new state among its arguments"
                            : "Run on entering the state " + state))
            .toList();
    private static final Key<String> USER =
            Key.withDefault("user", Scalars.name("a user"), "root", "User that runs them");
    private static final Key<Values> NOTIFY = Key.optional(
            "notify",
            new Section(Stream.<Key<?>>concat(SCRIPTS.stream(), Stream.of(USER)).toList()),
            "none",
            "Programs that Keepalived runs when the instance changes its state");

    private static final Key<List<Located<String>>> OPTIONS = Key.optional(
            "options",
            ListType.of(
                    "lines",
                    Scalars.text(
                            "no_accept, check_unicast_src, dont_track_primary, use_vmac, vmac_xmit_base, preempt_delay,"
                                    + " track_interface, virtual_routes, virtual_rules, static_routes, static_rules or"
                                    + " static_ipaddress, with its words and addresses",
                            300,
                            HaConfig.OPTION_FORM,
                            text -> text),
                    0,
                    MAX_ITEMS),
            "none",
            "Settings in Keepalived's syntax, such as use_vmac or virtual_routes 10.1.0.0/16 via 192.0.2.1");

    private final Key<List<Located<VirtualAddress>>> addresses;
    final Key<List<Located<Values>>> key;

    VrrpSpec(ValueType<List<Located<VirtualAddress>>> addressList) {
        addresses = Key.optional("addresses", addressList, "all", "Those of ha.addresses that this instance holds");
        Section instance = new Section(List.of(
                INTERFACE,
                VRRP_ROUTER_ID,
                PRIORITY,
                INTERVAL,
                PREEMPT,
                PEERS,
                SOURCE,
                PASSWORD_FILE,
                AUTH_TYPE,
                addresses,
                ADDRESS_INTERFACE,
                SYNC_GROUP,
                OPTIONS,
                NOTIFY));
        key = Key.optional(
                "vrrp", new SectionOrList(instance, MAX_ITEMS), "none", "Active and standby nodes with Keepalived");
    }

    List<HaConfig.Vrrp> build(List<Located<Values>> instances, List<VirtualAddress> all) {
        return HaSpec.values(instances).stream()
                .map(vrrp -> new HaConfig.Vrrp(
                        vrrp.of(INTERFACE),
                        vrrp.of(VRRP_ROUTER_ID),
                        vrrp.of(PRIORITY),
                        vrrp.of(INTERVAL),
                        vrrp.of(PREEMPT),
                        HaSpec.values(vrrp.items(PEERS)),
                        vrrp.says(addresses) ? HaSpec.values(vrrp.items(addresses)) : all,
                        vrrp.of(vrrp.says(ADDRESS_INTERFACE) ? ADDRESS_INTERFACE : INTERFACE),
                        vrrp.of(PASSWORD_FILE),
                        vrrp.of(AUTH_TYPE),
                        vrrp.of(SYNC_GROUP),
                        options(vrrp)))
                .toList();
    }

    private static List<String> options(Values vrrp) {
        List<String> lines = new ArrayList<>(HaSpec.values(vrrp.items(OPTIONS)));
        if (vrrp.says(SOURCE)) {
            lines.add(
                    (vrrp.items(PEERS).isEmpty() ? "mcast" : "unicast") + "_src_ip " + IpLiteral.text(vrrp.of(SOURCE)));
        }
        Values notify = Objects.requireNonNullElse(vrrp.of(NOTIFY), Values.NONE);
        for (Key<String> script : SCRIPTS) {
            if (notify.says(script)) {
                String keyword = script.name().equals("any") ? "notify" : "notify_" + script.name();
                lines.add(keyword + " \"" + notify.of(script) + "\" " + notify.of(USER));
            }
        }
        return List.copyOf(lines);
    }

    void check(List<Located<Values>> instances, List<Located<VirtualAddress>> all, Reading reading) {
        List<VirtualAddress> free = new ArrayList<>(HaSpec.values(all));
        Set<String> routers = new HashSet<>();
        for (Located<Values> vrrp : instances) {
            List<Located<VirtualAddress>> own = vrrp.value().says(addresses)
                    ? CrossChecks.present(vrrp.value().items(addresses))
                    : all;
            if (!own.stream().allMatch(address -> free.remove(address.value()))) {
                reading.refuse(
                        vrrp.spot(),
                        "an address is not in ha.addresses, or in two instances (expected: addresses of its own)");
            }
            boolean ipv4 = own.stream().anyMatch(each -> each.value().ip() instanceof Inet4Address);
            if (vrrp.value().items(PEERS).isEmpty()
                    && !routers.add(
                            vrrp.value().of(INTERFACE) + " " + vrrp.value().of(VRRP_ROUTER_ID) + " " + ipv4)) {
                reading.refuse(vrrp.spot(), "duplicate router-id (expected: one for each instance on an interface)");
            }
            checkVrrp(vrrp.value(), own, reading);
        }
        if (!instances.isEmpty() && !free.isEmpty()) {
            reading.warn(
                    instances.get(0).spot(),
                    "no VRRP instance holds " + free.get(0) + "; add it to the addresses of one");
        }
    }

    private static void checkVrrp(Values vrrp, List<Located<VirtualAddress>> addresses, Reading reading) {
        Duration interval = vrrp.of(INTERVAL);
        if (interval != null && interval.toMillis() % 10 != 0) {
            reading.refuse(
                    vrrp.located(INTERVAL).spot(), "VRRP counts in steps of 10ms (expected: a multiple of 10ms)");
        }
        boolean ipv4 = addresses.stream().anyMatch(each -> each.value().ip() instanceof Inet4Address);
        if (vrrp.says(PASSWORD_FILE) && interval != null && (!ipv4 || interval.toMillis() % 1000 != 0)) {
            reading.refuse(
                    vrrp.located(PASSWORD_FILE).spot(),
                    "a password needs VRRP version 2 (expected: an IPv4 address, and an interval in whole seconds)");
        }
        List<Located<InetAddress>> ends = new ArrayList<>(CrossChecks.present(vrrp.items(PEERS)));
        if (vrrp.of(SOURCE) != null) {
            ends.add(vrrp.located(SOURCE));
        }
        for (Located<InetAddress> peer : ends) {
            if (!addresses.isEmpty() && peer.value() instanceof Inet4Address != ipv4) {
                reading.refuse(
                        peer.spot(),
                        "wrong address family (expected: " + (ipv4 ? "IPv4" : "IPv6") + ", as in addresses)");
            }
        }
    }
}
