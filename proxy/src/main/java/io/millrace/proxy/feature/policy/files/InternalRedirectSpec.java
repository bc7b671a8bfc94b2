package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionOrList;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.UrlParts;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The keys of the policy {@code internal-redirect}. */
@NullMarked
public final class InternalRedirectSpec extends PolicyType<List<Located<Values>>, InternalRedirectConfig> {

    private static final int MAX_MAPPINGS = 32;

    private static final Key<String> PREFIX =
            Key.required("prefix", UrlParts.prefix(), "Start of the paths that X-Accel-Redirect may name");
    private static final Key<FileRef> ROOT =
            Key.required("root", FileType.servable(), "Directory that stands for the prefix");
    private static final Key<Boolean> FOLLOW_LINKS = Key.withDefault(
            "follow-links", Scalars.bool(), "false", "Also follow symbolic links that lead out of the root");

    private static final Key<List<Located<Values>>> KEY = Key.optional(
            InternalRedirectConfig.KEY,
            new SectionOrList(new Section(List.of(PREFIX, ROOT, FOLLOW_LINKS, StaticSpec.OPTIONAL)), MAX_MAPPINGS),
            "none",
            "Serve the file that a backend names in X-Accel-Redirect. A route's replaces the listener's (http only)");

    public InternalRedirectSpec() {
        super(KEY, Phase.FORWARDING, Merge.REPLACE);
    }

    private static String withSlash(String prefix) {
        return prefix.endsWith("/") ? prefix : prefix + "/";
    }

    @Override
    public InternalRedirectConfig build(List<Located<Values>> mappings) {
        return new InternalRedirectConfig(mappings.stream()
                .map(Located::value)
                .map(each -> new InternalRedirectConfig.Mapping(
                        withSlash(each.of(PREFIX)), each.of(ROOT).path().toAbsolutePath(), each.of(FOLLOW_LINKS)))
                .toList());
    }

    @Override
    public void check(Located<List<Located<Values>>> mappings, Reading reading) {
        Set<String> prefixes = new HashSet<>();
        for (Located<Values> located : CrossChecks.present(mappings.value())) {
            Values mapping = located.value();
            if (mapping.of(ROOT) != null) {
                StaticSpec.checkDirectory(mapping.located(ROOT), mapping, reading);
            }
            if (mapping.of(PREFIX) != null && !prefixes.add(withSlash(mapping.of(PREFIX)))) {
                reading.refuse(
                        mapping.located(PREFIX).spot(),
                        new Refused("repeated prefix", "one root for each prefix"),
                        mapping.of(PREFIX));
            }
        }
    }

    @Override
    public void compile(InternalRedirectConfig config, PolicyContext context, PlanBuilder plan) {
        if (!Objects.requireNonNull(context.route()).action().pools().isEmpty()) {
            plan.internalRedirect(new RedirectedFiles(config, StaticSpec.Shared.FILE_THREADS, context));
        }
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : internal : write internal-redirect: { prefix: PATH, root: DIRECTORY }");
    }
}
