package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.KeyedChain;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the account key and of each name's state for one CA. A change goes to the listeners at once, and
 * to the files with the next {@link #flush}. Copies merge in any order: the better certificate wins, and then the later
 * revision.
 *
 * <p>Threading: that of the {@link CertificateManager}.
 */
@NullMarked
final class CertificateTable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateTable.class);
    /** Leaves room in a report for the states of all names. */
    private static final int MAX_GIVEN_CHARS = 48_000;

    private final AcmeFiles files;
    private final BiConsumer<String, @Nullable KeyedChain> listeners;
    private final Map<String, NameState> states = new LinkedHashMap<>();
    private final Set<String> unsaved = new LinkedHashSet<>();

    /** The names whose files have yet to be read. Nothing overwrites those files. */
    private final Set<String> unread = new LinkedHashSet<>();
    /** By name, the fingerprint of a better certificate that a peer has. */
    private final Map<String, String> needed = new HashMap<>();
    /** By name, the fingerprint of a peer's certificate that cannot be used. */
    private final Map<String, String> rejected = new HashMap<>();

    private AccountKey account;
    private boolean accountUnread = true;
    private boolean accountUnsaved = true;
    private boolean owned;
    private @Nullable String readProblem;

    /** @param listeners gets each name's certificate, and null once the name is not wanted */
    CertificateTable(AcmeFiles files, BiConsumer<String, @Nullable KeyedChain> listeners, long nowMillis) {
        this.files = files;
        this.listeners = listeners;
        this.account = AccountKey.generate(nowMillis);
        this.owned = files.store().owned();
    }

    /**
     * Loads the names that are new, and forgets the others. A file that cannot be read is tried again with the next
     * call.
     */
    void want(Set<String> names, long nowMillis) {
        if (!names.equals(states.keySet())) {
            states.keySet().stream()
                    .filter(name -> !names.contains(name))
                    .forEach(name -> listeners.accept(name, null));
            Stream.of(states.keySet(), unread, unsaved, rejected.keySet()).forEach(keys -> keys.retainAll(names));
            for (String name : names) {
                if (states.putIfAbsent(name, NameState.without(name)) == null) {
                    unread.add(name);
                }
            }
            files.prune(names, nowMillis);
        }
        if (!owned && files.store().owned()) {
            // The predecessor in an upgrade may have stored more since this process started.
            accountUnread = true;
            unread.addAll(names);
        }
        owned = files.store().owned();
        String problem = readFiles(nowMillis);
        if (problem != null && !problem.equals(readProblem)) {
            LOG.error("acme: {}", problem);
        }
        readProblem = problem;
    }

    /** Returns why a file cannot be read; null if all can. */
    private @Nullable String readFiles(long nowMillis) {
        String problem = null;
        try {
            if (accountUnread) {
                loadAccount();
            }
        } catch (IOException e) {
            problem = e.getMessage();
        }
        for (String name : List.copyOf(unread)) {
            try {
                load(name, nowMillis);
            } catch (IOException e) {
                problem = problem == null ? e.getMessage() : problem;
            }
        }
        return problem;
    }

    private void loadAccount() throws IOException {
        AccountKey stored = files.account();
        if (stored != null && (accountUnsaved || stored.replaces(account))) {
            account = stored;
        }
        accountUnsaved = !account.equals(stored);
        accountUnread = false;
    }

    private void load(String name, long nowMillis) throws IOException {
        NameState stored = files.state(name);
        unread.remove(name);
        if (stored != null) {
            merge(stored, nowMillis);
            if (stored.order() != null
                    && stored.renewal().hasCertificateOf(get(name).renewal())) {
                // A peer may have sent the same renewal, which comes without the order.
                put(get(name).withOrder(stored.order()));
            }
            if (stored.renewal().equals(get(name).renewal())) {
                unsaved.remove(name);
            }
        }
        KeyedChain interim = get(name).certificate() == null ? files.ofOtherCa(name) : null;
        if (interim != null) {
            listeners.accept(name, interim);
        }
    }

    private void merge(NameState other, long nowMillis) {
        Renewal own = get(other.renewal().name()).renewal();
        if (other.renewal().hasCertificateOf(own)
                ? other.renewal().follows(own)
                : hasBetterCertificate(other.renewal(), own, nowMillis)) {
            put(other);
        }
    }

    private static boolean hasBetterCertificate(Renewal other, Renewal own, long nowMillis) {
        return other.certificate() != null && other.certificate().supersedes(own.certificate(), nowMillis);
    }

    private void mergeAccount(AccountKey other) {
        if (other.replaces(account)) {
            account = other;
            accountUnsaved = true;
        }
    }

    /** Keeps the URL that the CA has returned, unless the cluster has agreed on another key meanwhile. */
    void onRegistered(AccountKey registered) {
        if (registered.publicKey().equals(account.publicKey())) {
            account = registered;
            accountUnsaved = true;
        }
    }

    /** Takes over what the peers have, and notes the certificates that they have yet to send. */
    void merge(Map<String, PeerReport> peers, long nowMillis) {
        needed.clear();
        peers.forEach((node, report) -> {
            mergeAccount(report.account());
            report.renewals().forEach(other -> merge(node, other, report.gives(), nowMillis));
        });
    }

    private void merge(String node, Renewal other, Map<String, Credential> gives, long nowMillis) {
        NameState own = states.get(other.name());
        if (own == null) {
            return;
        }
        if (other.hasCertificateOf(own.renewal())) {
            merge(own.with(other), nowMillis);
            return;
        }
        Issued issued = other.certificate();
        if (issued == null
                || !hasBetterCertificate(other, own.renewal(), nowMillis)
                || issued.fingerprint().equals(rejected.get(other.name()))) {
            return;
        }
        Credential given = gives.get(issued.fingerprint());
        if (given == null) {
            needed.put(other.name(), issued.fingerprint());
            return;
        }
        try {
            put(NameState.of(other, given));
            needed.remove(other.name(), issued.fingerprint());
            LOG.info(
                    "acme: received the certificate for {} from node {}; it expires on {}",
                    other.name(),
                    node,
                    Instant.ofEpochMilli(issued.notAfterMillis()));
        } catch (GeneralSecurityException e) {
            rejected.put(other.name(), issued.fingerprint());
            LOG.error("acme: cannot use the certificate for {} from node {}: {}", other.name(), node, e.getMessage());
        }
    }

    /** Ignores a name that is no longer wanted. */
    void put(NameState next) {
        String name = next.renewal().name();
        NameState before = states.replace(name, next);
        if (before != null) {
            unsaved.add(name);
            if (!next.renewal().hasCertificateOf(before.renewal())) {
                listeners.accept(name, next.certificate());
            }
        }
    }

    void change(String name, UnaryOperator<Renewal> change) {
        NameState state = get(name);
        put(state.with(change.apply(state.renewal())));
    }

    NameState get(String name) {
        return Objects.requireNonNullElse(states.get(name), NameState.without(name));
    }

    List<Renewal> renewals() {
        return states.values().stream().map(NameState::renewal).toList();
    }

    /** The names whose orders are due for a poll, the longest waiting first. */
    Stream<NameState> toPoll(long nowMillis) {
        return states.values().stream()
                .filter(each -> each.order() != null && each.order().dueAt(nowMillis))
                .sorted(Comparator.comparingLong(
                        each -> Objects.requireNonNull(each.order()).pollMillis()));
    }

    AccountKey account() {
        return account;
    }

    /** By name, the fingerprints that this node waits for. */
    Map<String, String> needed() {
        return Map.copyOf(needed);
    }

    /** As many of these certificates as fit into a report. */
    Map<String, Credential> give(Set<String> fingerprints) {
        Map<String, Credential> given = new HashMap<>();
        int chars = 0;
        for (NameState state : states.values()) {
            Issued issued = state.renewal().certificate();
            if (issued != null
                    && state.credential() != null
                    && chars < MAX_GIVEN_CHARS
                    && fingerprints.contains(issued.fingerprint())) {
                given.put(issued.fingerprint(), state.credential());
                chars += state.credential().size();
            }
        }
        return given;
    }

    /** Whether this process may write the files. */
    boolean owned() {
        return owned;
    }

    /** Writes what has changed. What fails is tried again with the next call. */
    void flush() {
        if (!owned) {
            return;
        }
        if (accountUnsaved && !accountUnread) {
            files.save(account);
            accountUnsaved = false;
        }
        for (String name : List.copyOf(unsaved)) {
            if (!unread.contains(name)) {
                files.save(get(name));
                unsaved.remove(name);
            }
        }
        files.store().flush();
    }

    /** Why the files are out of date; null if they are not. */
    @Nullable
    String storeProblem() {
        return readProblem == null ? files.store().writeProblem() : readProblem;
    }
}
