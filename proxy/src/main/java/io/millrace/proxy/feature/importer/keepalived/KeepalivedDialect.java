package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Dialect;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Imports keepalived.conf: VRRP becomes {@code ha}, and each LVS service a listener with a pool. */
@NullMarked
public final class KeepalivedDialect implements Dialect {

    /** The global settings that guard nothing by themselves. {@link VrrpInstances} judges vrrp_strict. */
    private static final Pattern GLOBAL_TUNING = Pattern.compile("""
            router_id | lvs_id | default_interface | dynamic_interfaces | tmp_config_directory | config_save_dir | umask
            | smtp_.* | notification_email_from | no_email_faults | no_checker_emails | rs_init_notifies | random_seed
            | (vrrp_|checker_|bfd_)?process_names? | (startup|shutdown)_script_timeout | script_user | include_check
            | (vrrp|checker|bfd)_((rt_)?priority|no_swap|cpu_affinity|rlimit_rtt?ime) | m(ax|in)_auto_priority.*
            | vrrp_(garp_.*|gna_interval|min_garp|down_timer_adverts|lower_prio_no_advert|higher_prio_send_advert|version
                |iptables|ipsets|skip_check_adv_addr|strict|notify_priority_changes|rx_bufs_.*|startup_delay)
            | lvs_(sync_daemon|timeouts|flush.*) | nftables.* | .*_rcv_bufs(_force)? | vmac_(addr_)?prefix | reload_.*
            | enable_(snmp_.*|traps|dbus|script_security) | snmp_socket | dbus_service_name | disable_local_igmp
            | checker_log_all_failures | log_unknown_vrids | fifo_write_vrrp_states_on_reload | data_use_instance
            | linkbeat_use_polling | garp_.*""", Pattern.COMMENTS);

    @Override
    public List<Directive> parse(List<SourceFile> files, Translation out) throws ImportException {
        KeepalivedParser parser = new KeepalivedParser(out);
        List<Directive> directives = new ArrayList<>();
        for (SourceFile file : files) {
            directives.addAll(parser.parse(file));
        }
        return directives;
    }

    @Override
    public void translate(List<Directive> directives, Translation out) {

        VrrpInstances instances = new VrrpInstances(out, directives);
        Set<String> instanceNames = directives.stream()
                .filter(directive -> directive.name().equals("vrrp_instance"))
                .map(instance -> instance.arg(0))
                .collect(Collectors.toSet());
        List<Directive> groups = directives.stream()
                .filter(directive -> directive.name().equals("virtual_server_group"))
                .toList();
        List<Directive> forwarded = new ArrayList<>();
        for (Directive directive : directives) {
            switch (directive.name()) {
                case "vrrp_instance" -> instances.add(directive);
                case "virtual_server" -> VirtualServer.translate(directive, groups, forwarded, out);
                case "virtual_server_group" -> out.ignored(directive);
                case "global_defs" -> globals(directive, out);
                case "vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file" -> {
                    boolean watchesBalancer = directive.children().stream()
                            .anyMatch(line -> String.join(" ", line.args()).matches("(?i).*(haproxy|nginx).*"));
                    if (watchesBalancer) {
                        out.differs(directive, VrrpInstances.USES_READY);
                    } else {
                        out.needsAction(
                                directive,
                                "only Millrace's /ready moves the addresses; to follow another service, see ha.track");
                    }
                    directive.children().forEach(out::covered);
                }
                case "vrrp_sync_group" -> {
                    KeepalivedBlock group = new KeepalivedBlock(directive, out);
                    // Old files list the instances without "group".
                    directive.children().stream()
                            .filter(child -> instanceNames.contains(child.name()))
                            .forEach(out::ignored);
                    group.ignore("group|global_tracking|sync_group_tracking_weight");
                    group.differ("track_.*", out.root(), VrrpInstances.USES_READY);
                    group.differ("smtp_alert", out.root(), VrrpInstances.NO_MAIL);
                }
                case "bfd_instance" -> out.refused(directive, VrrpInstances.COPY_BY_HAND);
                case "static_routes", "static_rules", "static_ipaddress" -> {
                    // Otherwise an instance carries them.
                    if (instanceNames.isEmpty()) {
                        out.refusedGuard(directive, VrrpInstances.COPY_BY_HAND);
                    }
                }
                default -> {}
            }
        }
        refuseConditional(directives, out);
    }

    private static void refuseConditional(List<Directive> directives, Translation out) {
        for (Directive directive : directives) {
            if (directive.name().matches("[@~].*")) {
                out.refusedGuard(directive, "conditions and ~SEQ are not expanded; write the lines out for this node");
            }
            refuseConditional(directive.children(), out);
        }
    }

    private static void globals(Directive globals, Translation out) {
        out.translated(globals);
        for (Directive setting : globals.children()) {
            if (setting.name().equals("notification_email")) {
                out.needsAction(setting, VrrpInstances.NO_MAIL);
                setting.children().forEach(out::covered);
            } else if (setting.name()
                    .matches("vrrp_check_unicast_src|.*notify_fifo.*|startup_script|shutdown_script")) {
                out.refusedGuard(setting, VrrpInstances.COPY_BY_HAND);
            } else if (setting.name().startsWith("vrrp_mcast_group")) {
                out.needsAction(
                        setting,
                        "the standard multicast group is used; check that no other cluster has this router-id, or list peers");
            } else if (GLOBAL_TUNING.matcher(setting.name()).matches()) {
                out.ignored(setting);
            }
        }
    }
}
