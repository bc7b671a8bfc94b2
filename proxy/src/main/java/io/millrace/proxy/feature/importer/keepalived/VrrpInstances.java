package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates the {@code vrrp_instance} blocks into {@code ha}, which has one instance on one interface. */
@NullMarked
final class VrrpInstances {

    static final String COPY_BY_HAND = "Millrace has no such key; add it to the output of `millrace ha keepalived`";
    static final String USES_READY = "replaced by Millrace's /ready, which gives the addresses up when it fails";
    static final String NO_MAIL = "no mail is sent; use Millrace's alarms";
    private static final String ALL_PORTS =
            "the node would accept all packets for its virtual addresses; close the other ports in a firewall";

    private final Translation out;
    private final @Nullable Directive globalStrict;
    private final Set<String> addresses = new LinkedHashSet<>();
    private @Nullable Mapping first;

    /** {@code globalStrict} is the file's vrrp_strict, if it has one. */
    VrrpInstances(Translation out, @Nullable Directive globalStrict) {
        this.globalStrict = globalStrict;
        this.out = out;
    }

    void add(Directive instance) {
        KeepalivedBlock block = new KeepalivedBlock(instance, out);
        Mapping vrrp = settings(block);
        List<String> own = addresses(instance);
        if (own.isEmpty() || !vrrp.has("interface") || !vrrp.has("router-id")) {
            out.refused(instance, "it needs interface, virtual_router_id and virtual_ipaddress; write ha by hand");
            return;
        }
        if (first == null) {
            first = vrrp;
            out.needsAction(
                    instance,
                    vrrp,
                    "`millrace ha keepalived` writes VRRP version 3 without a password; switch all nodes together");
        } else if (Objects.equals(first.get("interface"), vrrp.get("interface"))
                && Objects.equals(first.get("priority"), vrrp.get("priority"))) {
            out.differs(instance, first, "merged into the first instance, so their addresses move together");
        } else {
            out.refused(
                    instance,
                    "Millrace has one instance, and this one has another interface or priority; add it to the output"
                            + " of `millrace ha keepalived`");
            return;
        }
        addresses.addAll(own);
        out.root().child("admin");
        out.root().child("ha").put("addresses", List.copyOf(addresses)).put("vrrp", first);
    }

    private Mapping settings(KeepalivedBlock block) {
        Mapping vrrp = new Mapping();
        Directive device = block.last("interface");
        int routerId = block.number(0, 1, 255, "virtual_router_id");
        boolean startsAsMaster = block.word("BACKUP", "state").equalsIgnoreCase("MASTER");
        // Keepalived disregards nopreempt on an instance that starts as master.
        boolean preempt = block.last("nopreempt") == null || startsAsMaster;
        block.last("preempt");
        Duration interval =
                block.seconds(Duration.ofSeconds(1), Duration.ofMillis(10), Duration.ofSeconds(40), "advert_int");
        vrrp.put("interface", device == null ? null : device.arg(0))
                .put("router-id", routerId == 0 ? null : routerId)
                .put("priority", block.number(100, 1, 254, "priority"))
                .put("interval", Duration.ofMillis(interval.toMillis() / 10 * 10))
                .put("preempt", preempt ? true : null);
        Directive peers = block.last("unicast_peer");
        for (Directive peer : peers == null ? List.<Directive>of() : peers.children()) {
            out.translated(peer);
            if (peer.args().stream().anyMatch(word -> word.endsWith("_ttl"))) {
                out.refusedGuard(peer, "its TTL is not checked; add that to the output of `millrace ha keepalived`");
            }
            vrrp.append("peers", peer.arg(0));
        }
        block.ignore("garp_.*|gna_.*|debug|version|native_ipv6|lower_prio_no_advert|higher_prio_send_advert"
                + "|skip_check_adv_addr|promote_secondaries|kernel_rx_buf_size|linkbeat_use_polling");
        block.refuseGuard("authentication", "VRRP version 3 has none; let only the peers send IP protocol 112");
        block.refuseGuard("no_accept", ALL_PORTS);
        Directive ownStrict = block.last("strict_mode");
        Directive strict = ownStrict == null ? globalStrict : ownStrict;
        // Strict mode implies no_accept.
        if (block.last("accept") == null && strict != null && !strict.arg(0).matches("off|false|no")) {
            out.refusedGuard(strict, ALL_PORTS);
        }
        block.differ("track_(script|process|file|bfd)", vrrp, USES_READY);
        block.differ("track_interface|dont_track_primary", vrrp, "only the VRRP interface and /ready are tracked");
        block.differ("(unicast|mcast)_src_ip", vrrp, "advertisements come from the interface's primary address");
        block.differ("preempt_delay", vrrp, "a node preempts as soon as it is ready");
        block.differ("lvs_sync_daemon.*", vrrp, "connections are not replicated; `cluster` shares sticky sessions");
        block.differ("smtp_alert", vrrp, NO_MAIL);
        block.refuseGuard("notify.*|virtual_routes|virtual_rules|check_unicast_src", COPY_BY_HAND);
        block.refuse("use_vmac|vmac_xmit_base|use_ipvlan", COPY_BY_HAND);
        return vrrp;
    }

    private List<String> addresses(Directive instance) {
        List<String> found = new ArrayList<>();
        String device = instance.children("interface").stream()
                .map(directive -> directive.arg(0))
                .findFirst()
                .orElse("");
        for (Directive list : instance.children()) {
            if (list.name().startsWith("virtual_ipaddress")) {
                out.translated(list);
                for (Directive entry : list.children()) {
                    int dev = entry.args().indexOf("dev");
                    if (dev >= 0 && !entry.arg(dev + 1).equals(device)) {
                        out.refused(entry, "the address is on another interface than VRRP; set ha.vrrp.interface");
                        continue;
                    }
                    found.add(entry.arg(0));
                    out.translated(entry);
                    int scope = entry.args().indexOf("scope");
                    if (scope >= 0 && !entry.arg(scope + 1).equals("global")) {
                        out.refusedGuard(
                                entry,
                                "the address would be global; add its scope to the output of `millrace ha keepalived`");
                    } else if (entry.args().size() > (dev < 0 ? 1 : 3)) {
                        out.differs(entry, "options such as label and brd are dropped");
                    }
                }
            }
        }
        return found;
    }
}
