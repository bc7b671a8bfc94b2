package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The Millrace way to write keys and values that users bring from HAProxy and nginx, for the message that refuses them. */
@NullMarked
final class ForeignHabits {

    /**
     * One habit.
     *
     * @param path of the section that has the unknown key, or of the key that has the refused value. Habits of a
     *     listener also hold in its routes, and those of a pool in its zones
     * @param words the key, or the start of the value, in lower case and without {@code -} and {@code _}
     */
    record Habit(String path, Pattern words, String advice) {}

    private static final String CORE = """
             : frontends?|listen|servers?|http|stream : write listeners
             : backends?|upstreams? : write pools
             : defaults : share keys through a YAML anchor under a key such as x-defaults
             : global|workerprocesses|nbthread : write node, such as node: { workers: 4 }
             : maxconn|workerconnections : write limits: { connections: N }
             : unresolvedimport : millrace import refused these directives, which could guard access; resolve each, then delete this key
             : stats : write admin: {}
             : resolvers? : write dns: { servers: [ ADDRESS ] }
             : peers : write cluster: { bind: ADDRESS, peers: [ ADDRESS ] }
            listeners : listen|port|address : write bind, such as bind: ":80"
            listeners : mode : write protocol
            listeners : (default|use)?backend|proxypass|upstream : write pool: NAME, and list the servers under pools
            listeners : servername|hosts?|locations?|paths?|acl : write a route with match: { host: NAME, path: /PREFIX }
            listeners : ssl|crt|sslcertificate(key)? : write protocol: https and tls: { certificates: FILE } on the listener
            listeners : maxconn : write max-connections on the listener
            listeners : acceptproxy : write proxy-protocol: { from: [ NETWORK ] } on the listener
            listeners : allow|deny : write access: { allow: [ NETWORK ], deny: [ NETWORK ] }
            listeners : forwardfor : leave it out, since Millrace sends X-Forwarded-For by default
            listeners : setrealipfrom : write forwarded: { trusted-proxies: [ NETWORK ] } on the listener
            listeners.access.allow : .*[.](txt|lst|acl|conf) : write allow-file for a file
            listeners.access.deny : .*[.](txt|lst|acl|conf) : write deny-file for a file
            listeners.protocol : stream : write tcp or udp
            listeners.protocol : ssl : write https, or tls for other traffic than HTTP
            listeners.protocol : h2|http2|grpc|wss?|websocket : write https or http, which carry HTTP/2, gRPC and WebSocket
            listeners.timeouts : client|keepalive(timeout)?|httpkeepalive : write client-idle
            listeners.timeouts : httprequest : write request-head
            listeners.timeouts : server|read|proxyreadtimeout : write response-head, in the timeouts of a pool or route
            listeners.routes.match : pathbeg|prefix : write path for whole segments, or path-prefix
            listeners.routes.match : pathend|suffix : write path-suffix
            listeners.routes.match : pathreg|regex : write path-regex
            listeners.routes.match : src|client|remoteaddr : write source
            listeners.routes.match : sslfc|https|proto(col)? : write scheme: http or scheme: https
            listeners.routes.match : unless : write not
            listeners.routes.match.path : ~.* : write the expression under path-regex, without the ~
            listeners.routes.match.path : = : write =/PATH, without a space
            pools : servers? : write endpoints
            pools : mode : write protocol on the listener
            pools : check|httpchk|httpcheck : write health-check: { type: http, path: /PATH }, or type: tcp
            pools : cookie|sticky : write affinity: { cookie: NAME }
            pools : stick|sticktable|stickon|iphash : write affinity: { table: { on: source } }
            pools : leastconn : write balance: least-connections
            pools : keepalive : write idle-connections: { max: N }
            pools : backup : write zones, and give the zone of the backup servers role: backup
            pools : maxconns? : write limits: { per-endpoint: N } on the pool
            pools : sendproxy(v2)? : write proxy-protocol: v1 or v2 on the pool
            pools : spill(over)? : write overload: on
            pools : ssl : write tls: {} on the pool
            pools.balance : source|src|iphash : write balance: maglev with hash: { on: source }
            pools.balance : uri : write balance: maglev with hash: { on: path }
            pools.balance : hdr : write balance: maglev with hash: { on: { header: NAME } }
            pools.balance : urlparam : write balance: maglev with hash: { on: { query: NAME } }
            pools.balance : hash|consistent|ringhash : write balance: maglev, and the key under hash.on
            pools.balance : random : write least-request, which takes the less loaded of two random endpoints
            pools.balance : leasttime : write peak-ewma
            pools.balance : staticrr|rr|weighted|wrr : write round-robin, which honours weights
            pools.close-on : none|off|false|no : write [], or leave the key out
            pools.timeouts : server|read|proxyreadtimeout : write response-head, and stream-idle for pauses in a body
            pools.timeouts : tunnel : write tunnel-idle
            pools.timeouts : queue : write limits: { queue-timeout: TIME }
            pools.health-check : on|true|yes : write health-check: { type: tcp }, or type: http with a path
            pools.health-check : inter : write interval
            pools.health-check : uri|url : write path
            pools.health-check : expect|status : write expect-status or expect-body
            pools.endpoints : backup|role : write zones in the pool, and put this endpoint in a zone with role: backup
            pools.endpoints : down|disabled : write state: maintenance
            pools.endpoints : drain : write state: draining
            pools.endpoints : check|inter|rise|fall : write health-check on the pool, such as health-check: { type: tcp }
            pools.endpoints : maxconns? : write limits: { per-endpoint: N } on the pool
            pools.endpoints : maxfails|failtimeout : write ejection on the pool, which is on by default
            pools.endpoints : slowstart : write failover: { slow-start: TIME } on the pool
            pools.endpoints : sendproxy(v2)? : write proxy-protocol: v1 or v2 on the pool
            pools.endpoints : ssl : write tls: {} on the pool
            pools.endpoints : cookie : write affinity: { cookie: NAME } on the pool
            pools.endpoints.state : down|disabled : write maintenance
            pools.endpoints.state : backup : write zones in the pool, and put this endpoint in a zone with role: backup
            """;

    static final List<Habit> ALL = Stream.concat(
                    CORE.lines(), Extensions.of(Extension.class).stream().flatMap(type -> type.habits().stream()))
            .map(line -> line.split(" : ", 3))
            .map(columns -> new Habit(columns[0], Pattern.compile(columns[1]), columns[2]))
            .toList();

    /** How other programs write "no limit". */
    private static final Pattern UNLIMITED = Pattern.compile("(?i)0[a-z]{0,3}|-1|none|never|unlimited|infinite");

    private static final Pattern WITH_VARIABLES =
            Pattern.compile(".*\\.(?:(?:redirect|rewrite)\\.\\w+|access-log\\.format)");
    private static final int MAX_LENGTH = 2048;

    private ForeignHabits() {}

    /**
     * What to write in place of a key or value that was refused; null if it is no known habit.
     *
     * @param expected what the message says is expected there
     */
    static @Nullable String advice(String path, String text, String expected) {
        if (text.length() > MAX_LENGTH) {
            return null;
        }
        if (expected.startsWith("off or ") && UNLIMITED.matcher(text).matches()) {
            return "write off to disable it";
        }
        if (expected.startsWith("auto or ") && UNLIMITED.matcher(text).matches()) {
            return "write auto to let Millrace choose";
        }
        String place = path.replaceAll("\\[[0-9]+]", "");
        String outer = place.replaceFirst("\\.(?:routes|zones)\\b", "");
        String word = Keywords.fold(text.split("[ (]", 2)[0]);
        return ALL.stream()
                .filter(habit -> habit.path().equals(place) || habit.path().equals(outer))
                .filter(habit -> habit.words().matcher(word).matches())
                .map(Habit::advice)
                .findFirst()
                .orElseGet(() -> WITH_VARIABLES.matcher(place).matches() ? ForeignVariables.advice(text) : null);
    }
}
