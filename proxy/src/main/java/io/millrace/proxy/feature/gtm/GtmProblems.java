package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.proxy.feature.gtm.GtmReport.GtmProblem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds the traffic manager's current problems, for {@code ctl status} and the console. */
@NullMarked
final class GtmProblems {

    private static final int MAX_OF_A_KIND = 3;
    private static final int MAX_POOLS = 100;

    private final List<GtmProblem> found = new ArrayList<>();

    private GtmProblems() {}

    static List<GtmProblem> of(TrafficStatus status) {
        GtmProblems problems = new GtmProblems();
        List<PolicyStatus> policies = status.table().policies();
        List<AddressPoolStatus> pools = status.table().pools();
        problems.add(
                policies,
                policy -> !policy.available(policy.role()),
                policy -> ofPolicy(true, policy, "answers from unavailable pools"),
                "policies answer from unavailable pools");
        problems.add(
                pools,
                pool -> !pool.available(),
                pool -> ofPool(true, pool, "is unavailable"),
                "address pools are unavailable");
        problems.add(
                policies,
                policy -> policy.role() == PoolRole.BACKUP && policy.pin() == null,
                policy -> ofPolicy(
                        false,
                        policy,
                        "is on backup " + String.join(", ", policy.policy().backupPools())),
                "policies are on their backup pools");
        problems.add(
                pools,
                pool -> pool.available() && pool.addresses().stream().anyMatch(GtmProblems::fails),
                pool -> ofPool(false, pool, "has failing addresses"),
                "address pools have failing addresses");
        problems.add(
                status.geoFiles(),
                file -> file.problem() != null,
                file -> new GtmProblem(
                        false,
                        "GeoIP file " + file.path() + " cannot be reloaded",
                        file.problem() + "; the old data stays in use",
                        List.of()),
                "GeoIP files cannot be reloaded");
        problems.found.sort(Comparator.comparing(problem -> !problem.critical()));
        return problems.found;
    }

    private <T> void add(List<T> all, Predicate<T> affected, Function<T, GtmProblem> describe, String plural) {
        List<T> matching = all.stream().filter(affected).toList();
        if (matching.size() <= MAX_OF_A_KIND) {
            matching.forEach(each -> found.add(describe.apply(each)));
        } else {
            GtmProblem first = describe.apply(matching.get(0));
            found.add(new GtmProblem(
                    first.critical(),
                    matching.size() + " " + plural,
                    "for example, " + first.summary() + ": " + first.detail(),
                    matching.stream()
                            .limit(MAX_POOLS)
                            .flatMap(each -> describe.apply(each).addressPools().stream())
                            .distinct()
                            .limit(MAX_POOLS)
                            .toList()));
        }
    }

    private static GtmProblem ofPolicy(boolean critical, PolicyStatus policy, String what) {
        return new GtmProblem(
                critical,
                policy.id().service() + " (policy " + policy.id().policy() + ") " + what,
                policy.describe(),
                policy.pools(PoolRole.DEFAULT).stream()
                        .filter(pool -> !pool.available())
                        .map(AddressPoolStatus::name)
                        .limit(MAX_POOLS)
                        .toList());
    }

    private static GtmProblem ofPool(boolean critical, AddressPoolStatus pool, String what) {
        String addresses = pool.addresses().stream()
                .filter(address -> address.state() != AddressStatus.State.AVAILABLE || fails(address))
                .limit(MAX_OF_A_KIND)
                .map(address -> "; " + describe(address))
                .collect(Collectors.joining());
        return new GtmProblem(
                critical,
                "address pool " + pool.name() + " " + what,
                pool.availableAddresses() + " of " + pool.addresses().size() + " available, "
                        + pool.pool().requiredAddresses() + " required" + addresses,
                pool.available() ? List.of() : List.of(pool.name()));
    }

    /** Overrides are listed separately, so their details are left out. */
    private static String describe(AddressStatus address) {
        TrafficOverride override = address.override();
        return override == null
                ? address.describe()
                : address.address().text() + (fails(address) ? " fails its check and" : "") + " is forced "
                        + override.setting();
    }

    /** An address that is forced online counts too, because clients are sent to it. */
    private static boolean fails(AddressStatus address) {
        return address.state() != AddressStatus.State.OFFLINE
                && switch (address.verdict().health()) {
                    case DOWN, DEGRADED -> true;
                    case UP, UNKNOWN -> false;
                };
    }
}
