package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.traffic.policy.AcceptedEncodings;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.route.OwnPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a {@link FileLookup} has found. Threading: made on a file thread, then owned by one worker. */
@NullMarked
final class LookupResult {

    enum Outcome {
        FILE,
        SCRIPT,

        /** The request lacks the trailing slash. */
        DIRECTORY,
        MISSING,
        FORBIDDEN,
        UNREADABLE,
        OVERLOADED
    }

    private static final long NAME_BYTES = 128;

    private final Outcome outcome;

    /** The original, then the forms in {@link #codings}. */
    private final List<FileVariant> variants = new ArrayList<>(1);

    private final List<ContentCoding> codings = new ArrayList<>();

    /** For each variant, the paths whose guards apply to it. */
    private final List<List<OwnPath>> ownPaths = new ArrayList<>(1);

    private final @Nullable Script script;

    /** The {@linkplain ScriptShortcuts#folded folded} names in a directory; null if it is no listing. */
    private final @Nullable Set<String> names;

    LookupResult(Outcome outcome) {
        this.outcome = outcome;
        this.script = null;
        this.names = null;
    }

    LookupResult(Script script) {
        this(script, null);
    }

    LookupResult(Script script, @Nullable Set<String> names) {
        this.outcome = Outcome.SCRIPT;
        this.script = script;
        this.names = names;
    }

    Script script() {
        return Objects.requireNonNull(script);
    }

    /** Whether it is the listing of a directory without this name. */
    boolean lacks(String name) {
        return names != null && !names.contains(name);
    }

    /** Whether the file was found under another name than the requested one, and a route guards that name. */
    boolean isGuardedFrom(Request request) {
        return outcome == Outcome.FILE && isGuarded(0, request);
    }

    private boolean isGuarded(int variant, Request request) {
        List<OwnPath> paths = ownPaths.get(variant);
        for (int i = 0; i < paths.size(); i++) {
            if (request.owner().isGuarded(paths.get(i))) {
                return true;
            }
        }
        return false;
    }

    /** Ownership: takes {@code variant}. The original comes first. */
    void add(FileVariant variant, List<OwnPath> paths) {
        ownPaths.add(paths);
        variants.add(variant);
        if (variant.coding() != null) {
            codings.add(variant.coding());
        }
    }

    Outcome outcome() {
        return outcome;
    }

    /** The compressed copy that the client prefers, unless a route guards it; otherwise the original. */
    FileVariant variantFor(Request request) {
        ContentCoding best = codings.isEmpty() ? null : AcceptedEncodings.best(request.head(), codings);
        int preferred = best == null ? 0 : 1 + codings.indexOf(best);
        return variants.get(preferred > 0 && isGuarded(preferred, request) ? 0 : preferred);
    }

    /** Whether it can answer later requests. */
    boolean isReusable() {
        return outcome != Outcome.UNREADABLE
                && outcome != Outcome.OVERLOADED
                && variants.stream().allMatch(FileVariant::isReusable);
    }

    boolean isStale() {
        for (int i = 0; i < variants.size(); i++) {
            if (variants.get(i).isStale()) {
                return true;
            }
        }
        return false;
    }

    /** The size of the variants that are not small. */
    long largeBytes() {
        long bytes = 0;
        for (FileVariant variant : variants) {
            bytes += variant.isLarge() ? variant.size() : 0;
        }
        return bytes;
    }

    long bytesInMemory() {
        long bytes = names == null ? 0 : NAME_BYTES * names.size();
        for (FileVariant variant : variants) {
            bytes += variant.content() == null ? 0 : variant.size();
            bytes += variant.snapshot() == null ? 0 : variant.size();
        }
        return bytes;
    }

    /** Lets the downloads of this result go on with the content of a later one. */
    void offerSuccessor(LookupResult later) {
        for (FileVariant variant : variants) {
            later.variants.forEach(variant::offerSuccessor);
        }
    }

    void release() {
        variants.forEach(FileVariant::release);
    }
}
