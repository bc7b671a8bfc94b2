package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.ha.HaConfig;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.SystemFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.core.UniqueNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates the {@code vrrp_instance} blocks into {@code ha}. */
@NullMarked
final class VrrpInstances {

    static final String COPY_BY_HAND = "Millrace has no such key; add it to the output of `millrace ha keepalived`";
    static final String USES_READY = "replaced by Millrace's /ready, which gives the addresses up when it fails";
    static final String NO_MAIL = "no mail is sent; use Millrace's alarms";
    private static final String COPIED = "check_unicast_src|dont_track_primary|use_vmac|vmac_xmit_base|preempt_delay"
            + "|track_interface|(virtual|static)_(routes|rules)|static_ipaddress";

    private final Translation out;
    private final List<Directive> file;
    private final List<Mapping> instances = new ArrayList<>();
    private final Set<String> addresses = new LinkedHashSet<>();
    private final UniqueNames passwordFiles = new UniqueNames();

    VrrpInstances(Translation out, List<Directive> file) {
        this.file = file;
        this.out = out;
    }

    void add(Directive instance) {
        KeepalivedBlock block = new KeepalivedBlock(instance, out);
        Mapping vrrp = settings(block);
        List<String> own = addresses(instance, vrrp);
        if (own.isEmpty() || !vrrp.has("interface") || !vrrp.has("router-id")) {
            out.refused(instance, "it needs interface, virtual_router_id and virtual_ipaddress; write ha by hand");
            return;
        }
        protection(block, vrrp, own);
        options(instance.children(), vrrp);
        if (instances.isEmpty()) {
            options(file, vrrp);
        }
        scripts(instance, vrrp);
        syncGroup(instance, vrrp);
        out.needsAction(
                instance,
                vrrp,
                "replace keepalived.conf with the output of `millrace ha keepalived`"
                        + (vrrp.has("password-file") ? "" : ", on all nodes together, since it uses VRRP version 3"));
        addresses.addAll(own);
        instances.add(vrrp.put("addresses", own));
        out.root().child("admin");
        out.root()
                .child("ha")
                .put("addresses", List.copyOf(addresses))
                .put(
                        "vrrp",
                        instances.size() > 1
                                ? instances
                                : new Mapping().putAll(vrrp).put("addresses", null));
    }

    private @Nullable Directive global(String name) {
        return file.stream()
                .filter(directive -> directive.name().equals("global_defs"))
                .flatMap(globals -> globals.children(name).stream())
                .findFirst()
                .orElse(null);
    }

    private void protection(KeepalivedBlock block, Mapping vrrp, List<String> own) {
        Directive ownStrict = block.last("strict_mode");
        Directive strict = ownStrict == null ? global("vrrp_strict") : ownStrict;
        boolean isStrict = strict != null && !strict.arg(0).matches("off|false|no");
        Directive accept = block.last("accept", "no_accept");
        Directive mode = accept == null && isStrict ? strict : accept;
        if (mode != null && !mode.name().equals("accept")) {
            out.needsAction(
                    mode,
                    vrrp.append("options", "no_accept"),
                    "Keepalived still drops packets to the virtual addresses; to serve on them, delete no_accept");
        }
        Directive authentication = block.last("authentication");
        if (authentication == null) {
            return;
        }
        authentication.children().forEach(out::covered);
        Directive version = global("vrrp_version");
        if (isStrict
                || own.get(0).contains(":")
                || block.word(version == null ? "2" : version.arg(0), "version").equals("3")) {
            out.differs(
                    authentication, vrrp, "left out, as Keepalived ignores it in strict mode and in VRRP version 3");
            return;
        }
        String name = passwordFiles.take("vrrp") + ".password";
        boolean signs =
                authentication.children().stream().anyMatch(line -> line.args().equals(List.of("auth_type", "AH")));
        Duration interval = (Duration) Objects.requireNonNull(vrrp.get("interval"));
        vrrp.put("password-file", name)
                .put("auth-type", signs ? "ah" : null)
                .put(
                        "interval",
                        Duration.ofSeconds(Math.max(1, interval.plusMillis(500).toSeconds())));
        out.needsAction(authentication, vrrp, "the password is not copied; write it into the file " + name);
    }

    private void options(List<Directive> settings, Mapping vrrp) {
        for (Directive setting : settings) {
            if (!setting.name().matches(COPIED)) {
                continue;
            }
            out.translated(setting);
            for (Directive entry : setting.hasBlock() ? setting.children() : List.of(setting)) {
                String line = (entry.name() + " " + String.join(" ", entry.readAll())).strip();
                if (!line.matches(HaConfig.OPTION_FORM)) {
                    out.refusedGuard(entry, COPY_BY_HAND);
                    continue;
                }
                out.translated(entry);
                // These have no effect, and Keepalived's test of the file rejects them.
                if (!line.equals("track_interface " + vrrp.get("interface"))
                        && (vrrp.has("preempt") || !line.startsWith("preempt_delay"))) {
                    vrrp.append("options", line);
                }
            }
        }
    }

    /** Keepalived prefers this user to root wherever it exists. */
    private String implicitUser() {
        return SystemFiles.lines("/etc/passwd", out).anyMatch(line -> line.startsWith("keepalived_script:"))
                ? "keepalived_script"
                : "root";
    }

    /** A group's scripts go to its first instance, which changes its state with the group. */
    private void syncGroup(Directive instance, Mapping vrrp) {
        for (Directive group : file) {
            if (group.name().equals("vrrp_sync_group")
                    && (!group.children(instance.arg(0)).isEmpty()
                            || group.children("group").stream()
                                    .flatMap(list -> list.children().stream())
                                    .anyMatch(member -> member.args().contains(instance.arg(0))))) {
                String name = new UniqueNames().take(group.arg(0));
                if (instances.stream().noneMatch(other -> name.equals(other.get("sync-group")))) {
                    scripts(group, vrrp);
                }
                vrrp.put("sync-group", name);
            }
        }
    }

    private void scripts(Directive block, Mapping vrrp) {
        Directive defaultUser = global("script_user");
        for (Directive script : block.children()) {
            if (!script.name().matches("notify(_master|_backup|_fault|_stop)?")) {
                continue;
            }
            String state =
                    script.name().equals("notify") ? "any" : script.name().substring("notify_".length());
            String user = script.args().size() > 1
                    ? script.arg(1)
                    : defaultUser == null ? implicitUser() : defaultUser.arg(0);
            Mapping notify = vrrp.child("notify");
            if (!script.arg(0).matches(HaConfig.COMMAND_FORM)
                    || !user.matches("[\\w-]+")
                    || notify.has(state)
                    || (notify.has("user") && !user.equals(notify.get("user")))) {
                out.refusedGuard(
                        script, "notify takes one user, and for each state one absolute path with plain arguments");
            } else {
                notify.put("user", user).put(state, script.arg(0));
                out.needsAction(
                        script,
                        vrrp,
                        "it runs as notify.user, for an instance with a new name; check that it starts no old balancer");
            }
        }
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
            out.covered(peer);
            if (peer.args().stream().anyMatch(word -> word.endsWith("_ttl"))) {
                out.refusedGuard(peer, "its TTL is not checked; add that to the output of `millrace ha keepalived`");
            }
            vrrp.append("peers", peer.arg(0).replaceFirst("/.*", ""));
        }
        block.ignore("garp_.*|gna_.*|debug|version|native_ipv6|lower_prio_no_advert|higher_prio_send_advert"
                + "|skip_check_adv_addr|promote_secondaries|kernel_rx_buf_size|linkbeat_use_polling");
        Directive source = block.last("unicast_src_ip", "mcast_src_ip");
        vrrp.put("source", source == null ? null : source.arg(0));
        block.differ("track_(script|process|file|bfd)", vrrp, USES_READY);

        block.differ("lvs_sync_daemon.*", vrrp, "connections are not replicated; `cluster` shares sticky sessions");
        block.differ("smtp_alert", vrrp, NO_MAIL);

        block.refuse("use_ipvlan", COPY_BY_HAND);
        return vrrp;
    }

    private List<String> addresses(Directive instance, Mapping vrrp) {
        List<String> found = new ArrayList<>();
        Object device = null;
        for (Directive list : instance.children()) {
            if (list.name().startsWith("virtual_ipaddress")) {
                out.translated(list);
                for (Directive entry : list.children()) {
                    int dev = entry.args().indexOf("dev");
                    Object own = dev < 0 ? vrrp.get("interface") : entry.arg(dev + 1);
                    if (device != null && !device.equals(own)) {
                        out.refused(
                                entry,
                                "an instance has its addresses on one interface; add one in the same sync-group");
                        continue;
                    }
                    device = own;
                    vrrp.put("address-interface", Objects.equals(own, vrrp.get("interface")) ? null : own);
                    found.add(entry.arg(0));
                    out.covered(entry);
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
        return found.stream().distinct().toList();
    }
}
