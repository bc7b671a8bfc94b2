package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Claim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The path that serves a request after a snippet has rewritten it. nginx routes such a request again, and Millrace
 * does not. So the text of the target must decide, or the request could miss a guard.
 */
@NullMarked
record RewriteTarget(Tier tier, Snippet.Rewrite rewrite) implements Inputs.Query<List<Claim>> {

    /** Whether the expression could match the rewritten path. */
    record MayMatch(Snippet.Rewrite rewrite, String regex) implements Inputs.Query<Boolean> {
        @Override
        public Boolean compute(Inputs inputs) {
            return known(rewrite).mayMatch(regex);
        }
    }

    static Claim of(Inputs inputs, Claim from, Snippet.Rewrite rewrite) throws InvalidException {
        List<Claim> found = inputs.get(new RewriteTarget(from.tier(), rewrite));
        if (found.isEmpty()
                || !found.get(0)
                        .main()
                        .ingress()
                        .namespace()
                        .equals(from.main().ingress().namespace())) {
            throw uncertain(rewrite);
        }
        found.get(0).annotations().requireSupported();
        return found.get(0);
    }

    static InvalidException uncertain(Snippet.Rewrite rewrite) {
        return new InvalidException(
                "a snippet rewrites to " + Refused.quoted(known(rewrite).start())
                        + ", where other rules may apply (expected: a target within one path of this namespace, or the flag break in a configuration-snippet)");
    }

    private static KnownPath known(Snippet.Rewrite rewrite) {
        return KnownPath.of(rewrite.target().split("\\?", 2)[0], true);
    }

    /** The one path that gets all such requests, or none. */
    @Override
    public List<Claim> compute(Inputs inputs) {
        KnownPath target = known(rewrite);
        return inputs.get(new HostConflicts.Resolve(tier.host())).values().stream()
                .flatMap(share -> share.claims().stream())
                // A solver comes and goes, and guards nothing.
                .filter(claim ->
                        claim.tier().equals(tier) && !claim.main().path().isSolver())
                .sorted(Comparator.comparingLong(Claim::rank)
                        .thenComparing(claim -> claim.main().path().text())
                        .reversed())
                .filter(claim -> target.mayMatch(claim.main().path().regex()))
                .limit(1)
                .filter(claim -> target.mustMatch(claim.main().path().regex()))
                .toList();
    }
}
