package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Condition;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.gtm.AddressPoolReport.AddressReport;
import io.millrace.proxy.feature.gtm.GtmReporter.AddressPools;
import io.millrace.proxy.feature.gtm.GtmReporter.GtmServices;
import io.millrace.proxy.feature.gtm.GtmRoutes.GtmOverrides;
import io.millrace.proxy.feature.gtm.GtmServiceReport.PolicyReport;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The traffic manager's reports as lines for a terminal. */
@NullMarked
final class GtmTables {

    private static final int MAX_IN_CELL = 3;

    private GtmTables() {}

    /** The line in {@code ctl status}. */
    static Line summary(GtmReport gtm) {
        return Line.plain("traffic manager on " + Words.list(gtm.addresses()) + "  services "
                + gtm.services() + "  policies on backup "
                + gtm.policiesOnBackup()
                + " of " + gtm.policies() + "  queries "
                + gtm.queries()
                + "  rate-limited " + gtm.rateLimited());
    }

    static List<Line> services(GtmServices page, int offset) {
        return withPaging(policyTable(page.services()), page.services().size(), page.total(), offset);
    }

    static List<Line> service(GtmServiceReport service) {
        return policyTable(List.of(service));
    }

    private static List<Line> policyTable(List<GtmServiceReport> services) {
        TextTable table = new TextTable("SERVICE", "POLICY", "FROM", "ACTIVE", "ANSWERS", "STATE");
        for (GtmServiceReport service : services) {
            String name = service.name();
            for (PolicyReport policy : service.policies()) {
                int sources = policy.sourceCount();
                table.add(
                        tone(policy),
                        name,
                        policy.name(),
                        sources == 0 ? "anyone" : first(policy.from(), sources),
                        Words.word(policy.active()) + ": " + activePools(policy),
                        first(policy.answers(), policy.answerCount()),
                        state(policy));
            }
            int omitted = service.policyCount() - service.policies().size();
            if (omitted > 0) {
                table.add(Tone.PLAIN, name, "and " + omitted + " more", "", "", "", "");
            }
        }
        return table.lines();
    }

    private static String activePools(PolicyReport policy) {
        boolean backup = policy.active() == PoolRole.BACKUP;
        List<String> pools = backup ? policy.backupPools() : policy.defaultPools();
        List<Integer> weights = backup ? policy.backupWeights() : policy.defaultWeights();
        List<String> weighted = new ArrayList<>();
        for (int i = 0; i < weights.size(); i++) {
            weighted.add(pools.get(i) + " (weight " + weights.get(i) + ")");
        }
        return weighted.isEmpty() ? Words.list(pools) : String.join(", ", weighted);
    }

    private static Tone tone(PolicyReport policy) {
        if (!policy.available()) {
            return Tone.BAD;
        }
        if (policy.override() != null) {
            return Tone.HAND;
        }
        return policy.state() == PolicyStatus.Reason.NORMAL ? Tone.PLAIN : Tone.WARN;
    }

    private static String state(PolicyReport policy) {
        String state = Words.word(policy.state());
        if (policy.override() != null) {
            return policy.override().describe();
        }
        String left =
                policy.failbackInMillis() != null ? " (" + Words.lasting(policy.failbackInMillis()) + " left)" : "";
        return policy.state() == PolicyStatus.Reason.NORMAL ? state : state + ": " + policy.cause() + left;
    }

    static List<Line> pools(AddressPools page, int offset) {
        return withPaging(addressTable(page.pools()), page.pools().size(), page.total(), offset);
    }

    static List<Line> pool(AddressPoolReport pool) {
        return addressTable(List.of(pool));
    }

    private static List<Line> addressTable(List<AddressPoolReport> pools) {
        TextTable table = new TextTable("POOL", "POOL STATE", "ADDRESS", "WEIGHT", "HEALTH", "STATE");
        for (AddressPoolReport pool : pools) {
            String name = pool.name();
            int count = pool.addressCount();
            String poolState = (pool.available() ? "available (" : "unavailable (") + pool.availableAddresses() + " of "
                    + count + ")";
            for (AddressReport address : pool.addresses()) {
                Condition condition = condition(address);
                table.add(
                        Tone.ofSurvivable(condition.severity()),
                        name,
                        poolState,
                        address.address(),
                        address.weight(),
                        Words.word(address.health()),
                        condition.words());
            }
            if (count > pool.addresses().size()) {
                table.add(
                        Tone.PLAIN,
                        name,
                        poolState,
                        "and " + (count - pool.addresses().size()) + " more",
                        "",
                        "",
                        "");
            }
        }
        return table.lines();
    }

    private static Condition condition(AddressReport address) {
        if (address.override() != null) {
            return new Condition(Severity.MANUAL, address.override().describe());
        }
        AddressStatus.State state = address.state();
        if (state == AddressStatus.State.AVAILABLE) {
            return new Condition(null, "available");
        }
        if (state == AddressStatus.State.OFFLINE) {
            return new Condition(Severity.MANUAL, "offline: weight 0");
        }
        return new Condition(
                state == AddressStatus.State.DOWN ? Severity.CRITICAL : Severity.WARNING,
                Words.word(state) + ": " + address.cause());
    }

    static List<Line> overrides(GtmOverrides list) {
        TextTable table = new TextTable("TARGET", "SINCE", "OVERRIDE");
        for (GtmOverrideReport override : list.overrides()) {
            table.add(Tone.HAND, override.target(), Words.instant(override.at()), override.describe());
        }
        return table.lines();
    }

    /** The records as {@code dig} shows them, then the reasons. */
    static List<Line> explanation(ExplainReport explained) {
        String name = explained.name();
        String type = explained.type();
        List<Line> lines = new ArrayList<>();
        for (String answer : explained.answers()) {
            lines.add(Line.plain(name + "  " + explained.ttlSeconds() + "  " + type + "  " + answer));
        }
        if (lines.isEmpty()) {
            lines.add(Line.plain(name + " has no " + type + " record (NODATA)"));
        }
        lines.add(Line.plain(""));
        explained.reasons().forEach(reason -> lines.add(Line.plain("- " + reason)));
        if (explained.candidates().size() > explained.answers().size()) {
            lines.add(Line.plain("- answers are drawn from " + Words.list(explained.candidates())));
        }
        lines.add(Line.plain("- the EDNS Client Subnet scope is /" + explained.scopeBits()));
        if (!explained.votes().isEmpty()) {
            lines.add(Line.plain(""));
            lines.addAll(votes(explained.votes()));
        }
        return lines;
    }

    private static List<Line> votes(List<VoteReport> addresses) {
        TextTable table = new TextTable("POOL", "ADDRESS", "VERDICT", "VOTES");
        for (VoteReport address : addresses) {
            List<String> votes = new ArrayList<>();
            for (VoteReport.NodeVote vote : address.nodes()) {
                votes.add(vote.node() + ": " + Words.word(vote.health()));
            }
            table.add(
                    address.verdict() == Health.DOWN ? Tone.WARN : Tone.PLAIN,
                    address.pool(),
                    address.address(),
                    Words.word(address.verdict()),
                    String.join(", ", votes));
        }
        return table.lines();
    }

    private static String first(List<String> texts, int total) {
        List<String> shown = texts.subList(0, Math.min(MAX_IN_CELL, texts.size()));
        return String.join(", ", shown) + (total > shown.size() ? " and " + (total - shown.size()) + " more" : "");
    }

    private static List<Line> withPaging(List<Line> table, int shown, int total, int offset) {
        List<Line> lines = new ArrayList<>(table);
        int rest = total - offset - shown;
        if (rest > 0) {
            lines.add(Line.plain("... and " + rest + " more (--offset " + (offset + shown) + " lists the next ones)"));
        }
        return lines;
    }
}
