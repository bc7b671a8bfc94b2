package io.millrace.proxy.lab.state;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** How to configure, create, observe and withdraw one kind of state. {@link Sample#expand} fills in its texts. */
final class Probe {
    static final String PROXY = "protocol: http, pool: $ID";
    static final String RESPOND = "protocol: http, respond: { body: A }";
    static final String ONE_ENDPOINT = "endpoints: [ '$A:8000' ]";
    static final String TWO_ZONES =
            "zones: [ { name: a, endpoints: [ '$A:8000' ] }, { name: b, role: backup, endpoints: [ '$B:8000' ] } ]";

    interface Creator {
        Observer create(Sample sample) throws Exception;
    }

    interface Observer {
        boolean isPresent(StateNode node) throws Exception;
    }

    interface Action {
        void apply(Sample sample) throws Exception;
    }

    /** An edit of the probe's configuration. */
    record Mistake(String regex, String replacement) {}

    /** The start of the row's name. */
    final String row;

    final String name;
    final Creator creator;
    /** One entry for each of the configuration's lists that it needs. */
    final Map<String, String> entries = new HashMap<>();

    final List<Mistake> mistakes = new ArrayList<>();
    Action prepare = sample -> {};

    @Nullable
    Action withdraw;

    @Nullable
    Action clear;

    boolean lostInUpgrade;
    boolean observableOnce;
    boolean onePerNode;

    Probe(String row, String name, Creator creator) {
        this.row = row;
        this.name = name;
        this.creator = creator;
    }

    static List<Probe> all() {
        return Stream.of(
                        ConnectionProbes.all(),
                        ClientProbes.all(),
                        PoolProbes.all(),
                        SourceProbes.all(),
                        IngressProbes.all(),
                        OperatorProbes.all())
                .flatMap(List::stream)
                .toList();
    }

    Probe entry(String list, String keys) {
        entries.put(list, "{ name: $ID, " + keys + " }");
        return this;
    }

    Probe listener(String keys) {
        return entry("listeners", "bind: '$FRONT:80', access-log: off, " + keys);
    }

    /** Adds a pool, and an HTTP listener for it unless there is one. */
    Probe pool(String keys) {
        return (entries.containsKey("listeners") ? this : listener(PROXY)).entry("pools", keys);
    }

    /** Adds a sample whose configuration {@link Step#MISTAKE} edits. */
    Probe edited(String regex, String replacement) {
        mistakes.add(new Mistake(regex, replacement));
        return this;
    }

    Probe removed() {
        return edited(".+", "");
    }

    Probe beforeStart(Action action) {
        prepare = action;
        return this;
    }

    /** Adds samples for {@link Step#WITHDRAW}. */
    Probe withdrawnBy(Action action) {
        withdraw = action;
        return this;
    }

    Probe clearedBy(Action action) {
        clear = action;
        return this;
    }

    /** For the part of a row that its upgrade cell excepts. */
    Probe lostInUpgrade() {
        lostInUpgrade = true;
        return this;
    }

    /** Observing the state uses it up. */
    Probe observableOnce() {
        observableOnce = true;
        return this;
    }

    Probe onePerNode() {
        onePerNode = true;
        return this;
    }
}
