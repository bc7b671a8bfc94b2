package io.millrace.proxy.lab.site;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** The servers that are dead, slow or failing now. An event's targets change together. Threading: any thread. */
final class Outages {
    /** Longer than the pools' {@code response-head} timeout, and shorter than the users' patience. */
    static final Duration DELAY = Duration.ofSeconds(5);

    private final List<Event> active = new CopyOnWriteArrayList<>();
    private final Map<String, Link> links = new ConcurrentHashMap<>();

    void add(String server, Link link) {
        links.put(server, link);
    }

    boolean has(String server, Kind kind) {
        return active.stream()
                .anyMatch(event -> event.kind() == kind && event.targets().contains(server));
    }

    synchronized void begin(Event event) throws IOException {
        active.add(event);
        updateLinks(event);
    }

    synchronized void end(Event event) throws IOException {
        active.remove(event);
        updateLinks(event);
    }

    void closeConnections(String server) throws IOException {
        links.get(server).closeConnections();
    }

    private void updateLinks(Event event) throws IOException {
        for (String server : event.targets()) {
            if (has(server, Kind.DEAD)) {
                links.get(server).close();
            } else {
                links.get(server).open();
            }
        }
    }
}
