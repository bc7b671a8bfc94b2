package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Puts the table of a service into the kernel, and keeps it there. The sets come first and the rules last, so that no
 * packet meets an empty map. Until then, the listener's socket relays.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class Installation {
    private final Service service;
    private final NftTable table;
    private final Conntrack conntrack;
    private final long owner;
    private NftTable.@Nullable Fingerprint fingerprint;
    private @Nullable Policy installed;
    private String installedBanRules = "";
    private boolean damaged;

    /** Whether UDP clients may have conntrack entries from before the rules. */
    private boolean bypassed;

    Installation(Service service, Netlink netlink, long owner) {
        this.service = service;
        this.table = new NftTable(netlink, service);
        this.conntrack = new Conntrack(netlink, service);
        this.owner = owner;
    }

    /** Removes the table and the flows of a service. */
    static void remove(Service service, Netlink netlink) throws IOException {
        Nft.apply(Ruleset.removal(service));
        if (service.mode() == Mode.NAT) {
            new Conntrack(netlink, service).clear();
        }
    }

    boolean hasRules() {
        return installed != null;
    }

    boolean has(Policy policy) {
        return policy.equals(installed);
    }

    /** Keeps the table of an earlier process, but not one that another program has changed. */
    void createSets(Policy policy) throws IOException {
        Nft.apply((damaged ? Ruleset.removal(service) : "") + new Ruleset(service, policy, owner).sets());
        damaged = false;
        fingerprint = table.fingerprint();
    }

    /** {@code banRules} is the script of {@link KernelBans}. */
    void installRules(Policy policy, String banRules) throws IOException {
        if (!has(policy) || !banRules.equals(installedBanRules)) {
            load(policy, banRules);
        }
        if (bypassed) {
            conntrack.deleteUntranslated();
            bypassed = false;
        }
    }

    private void load(Policy policy, String banRules) throws IOException {
        boolean begins = installed == null || installed.retired();
        boolean takesOver = begins && service.tcp();
        bypassed |= begins && !service.tcp() && service.mode() == Mode.NAT;
        if (takesOver) {
            keepLocal(LocalSockets.clients(service.address()), policy);
        }
        Nft.apply(new Ruleset(service, policy, owner).rules() + banRules);
        installed = policy;
        installedBanRules = banRules;
        NftTable.Fingerprint now = table.fingerprint();
        // If the table was removed a moment ago, the script has made an empty one. The next check must notice that.
        fingerprint = fingerprint != null && fingerprint.handle() != now.handle() ? fingerprint : now;
        if (takesOver) {
            keepLocal(LocalSockets.clients(service.address()), policy);
        }
    }

    /** Leaves these TCP connections to this host, which serves those that it relays and resets the others. */
    void keepLocal(Collection<FlowKey> keys, Policy policy) throws IOException {
        if (service.tcp()) {
            table.add("not_forwarded", KeyLayout.ofFlows(service).elements(keys, policy.localMillis()));
        }
    }

    /** Returns true, once, if another program has removed or changed the table. */
    boolean detectDamage() throws IOException {
        // A dump that overlaps any other transaction can miscount, so a difference is read twice.
        if (fingerprint == null || fingerprint.equals(table.fingerprint()) || fingerprint.equals(table.fingerprint())) {
            return false;
        }
        fingerprint = null;
        installed = null;
        damaged = true;
        return true;
    }
}
