package io.millrace.proxy.net.egress;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An immutable snapshot of how an endpoint's links are used. It orders them for each new connection. */
@NullMarked
final class LinkSelection {
    static final LinkSelection EMPTY = new LinkSelection(Map.of(), List.of());

    /** 2^64 divided by the golden ratio. Its multiples spread evenly, so even short runs of turns follow the weights. */
    private static final long GOLDEN = 0x9E37_79B9_7F4A_7C15L;

    private final Map<LinkPath, LinkUse> published;

    /** The usable links in order of preference: the active ones, those on standby by level, the degraded ones by level. */
    private final List<List<LinkPath>> groups = new ArrayList<>();

    /** Both arguments are in the order of the configuration. */
    LinkSelection(Map<LinkPath, LinkUse> published, List<List<Link>> levels) {
        this.published = new LinkedHashMap<>(published);
        addGroup(LinkUse.ACTIVE, link -> true);
        boolean anyUsable = published.values().stream().anyMatch(LinkUse::usable);
        for (LinkUse use : anyUsable ? List.of(LinkUse.STANDBY, LinkUse.DEGRADED) : List.of(LinkUse.DOWN)) {
            levels.forEach(level -> addGroup(use, level::contains));
        }
    }

    private void addGroup(LinkUse use, Predicate<Link> member) {
        List<LinkPath> group = published.keySet().stream()
                .filter(path -> published.get(path) == use && member.test(path.link()))
                .toList();
        if (!group.isEmpty()) {
            groups.add(group);
        }
    }

    Map<LinkPath, LinkUse> published() {
        return published;
    }

    /** The links that share new connections. */
    List<LinkPath> preferred() {
        return groups.isEmpty() ? List.of() : groups.get(0);
    }

    /** Whether connections over {@code path} are dropped. They are not while there is no better link. */
    boolean dead(LinkPath path) {
        return published.get(path) == LinkUse.DOWN && groups.stream().noneMatch(group -> group.contains(path));
    }

    /** Whether a new connection would go over a link that is preferred to {@code path}. */
    boolean hasBetterThan(LinkPath path, long nowNanos) {
        for (List<LinkPath> group : groups) {
            if (group.contains(path)) {
                return false;
            }
            for (LinkPath other : group) {
                if (!other.backoff().passedOver(nowNanos)) {
                    return true;
                }
            }
        }
        return !groups.isEmpty();
    }

    /** Whether a preferred link is in connect backoff, so that the others get more than their share. */
    boolean inBackoff() {
        for (LinkPath path : preferred()) {
            if (!path.backoff().inUse()) {
                return true;
            }
        }
        return false;
    }

    /**
     * The links in the order to try them. Those in connect backoff come last.
     *
     * @param turn counts the connections to the endpoint
     * @param trialNanos how long others avoid a link that this connection tries after its backoff
     */
    List<LinkPath> order(long turn, long nowNanos, long trialNanos) {
        List<LinkPath> order = new ArrayList<>(published.size());
        List<LinkPath> backedOff = new ArrayList<>(0);
        for (List<LinkPath> group : groups) {
            int start = order.size();
            for (LinkPath path : group) {
                (path.backoff().passedOver(nowNanos) ? backedOff : order).add(path);
            }
            List<LinkPath> open = order.subList(start, order.size());
            LinkPath first = byBandwidth(open, turn);
            if (first != null) {
                open.remove(first);
                boolean allowed = start > 0 || first.backoff().tryPass(nowNanos, trialNanos);
                (allowed ? open : backedOff).add(0, first);
            }
        }
        order.addAll(backedOff);
        return order;
    }

    /** Equal shares unless each link has a bandwidth. */
    private static @Nullable LinkPath byBandwidth(List<LinkPath> paths, long turn) {
        if (paths.isEmpty()) {
            return null;
        }
        long total = 0;
        boolean equal = true;
        boolean rated = true;
        for (LinkPath path : paths) {
            total += rate(path);
            equal &= rate(path) == rate(paths.get(0));
            rated &= rate(path) > 0;
        }
        if (equal || !rated) {
            return paths.get(Math.floorMod(turn, paths.size()));
        }
        double point = ((turn * GOLDEN) >>> 11) * 0x1p-53 * (double) total;
        for (LinkPath path : paths) {
            point -= (double) rate(path);
            if (point < 0) {
                return path;
            }
        }
        return paths.get(0);
    }

    private static long rate(LinkPath path) {
        return path.link().config().bitsPerSecond();
    }
}
