package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.SampleRequest;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Seeded HAProxy files whose rules overlap, and requests that meet them in many combinations. */
final class RandomRules {

    private static final List<String> ACLS = List.of(
            "path_beg /a",
            "path_beg /a/b /c",
            "path_beg -i /A/",
            "path /a /c/x.js",
            "path_end .js",
            "path_end -i .JS x",
            "path_reg ^/[ac]/.$",
            "path_reg b",
            "path_sub /b/",
            "path_dir b",
            "hdr(host) -i one.test",
            "hdr(host) two.test",
            "hdr_beg(host) -i one",
            "hdr_end(host) .test",
            "hdr_dom(host) -i two.test",
            "method POST",
            "method GET PUT",
            "hdr(x-a) 1",
            "hdr(x-a) -m found",
            "req.fhdr(x-a) -m beg 2",
            "hdr_reg(x-a) ^1$",
            "hdr_cnt(x-b) eq 0",
            "cook(c) 1",
            "src 127.0.0.2",
            "src 127.0.0.0/31 127.0.0.3",
            "ssl_fc",
            "dst_port 8080");
    private static final List<String> PATHS = List.of(
            "/", "/a", "/ab", "/a/", "/A/b", "/a/b", "/a/b/x.js", "/c", "/c/x", "/c/x.js", "/x.JS", "/b/a?q=/a");

    /** The sections that may have a line (defaults, frontend, backend), and the line. */
    private static final List<String> SETTINGS = """
            dfb option forwardfor
            dfb option forwardfor
            dfb option forwardfor except 127.0.0.2
            dfb option forwardfor except 127.0.0.2/31
            dfb option forwardfor if-none
            dfb option forwardfor header X-Client
            dfb option forwardfor header X-Client except 127.0.0.3
            dfb option originalto
            dfb option http-buffer-request
            dfb no option http-buffer-request
            dfb option http-server-close
            dfb option http-keep-alive
            dfb option tcpka
            dfb compression algo gzip
            dfb compression type text/plain
            dfb timeout http-request 9s
            dfb timeout http-keep-alive 9s
            dfb http-error status 403 content-type text/plain string no hdr X-Page @N@
            dfb errorloc 403 /denied@N@
            dfb errorloc303 503 /down@N@
            dfb http-request set-header X-Order @N@
            dfb http-request add-header X-Order @N@
            dfb http-response set-header X-Reply @N@
            dfb http-response add-header X-Reply @N@ if { status 404 }
            dfb http-response del-header Server
            dfb http-after-response add-header X-After @N@
            -fb http-request set-header X-Client @N@
            -fb http-request deny if { path /a }
            -fb http-request auth realm r@N@ if { path /c }
            df- monitor-uri /ab
            df- maxconn 10@N@
            df- timeout client 2@N@s
            df- unique-id-header X-Id
            df- option httplog
            df- log 127.0.0.1:514 local0
            -f- capture request header X-A len 9
            d-b balance leastconn
            d-b balance uri
            d-b hash-type consistent
            d-b retries @N@
            d-b option redispatch
            d-b option allbackups
            d-b option httpchk GET /up
            d-b http-reuse never
            d-b http-reuse always
            d-b http-send-name-header X-Server
            d-b cookie S insert indirect nocache
            d-b default-server inter 1@N@s weight 1@N@
            d-b source 127.0.0.1@N@
            d-b timeout queue 9s
            d-b timeout check 9s
            d-b timeout tunnel 1h
            --b stick-table type ip size 1k
            dfb option httpclose
            dfb option http-no-delay
            dfb option http-restrict-req-hdr-names preserve
            dfb compression offload
            dfb http-request set-header X-Peer %{+Q}ci
            dfb http-request set-header X-Forwarded-Proto https
            dfb http-request set-header X-Forwarded-Port %[dst_port]
            dfb http-request del-header X-A
            dfb http-request replace-header DNT ^(.*)$ v@N@
            dfb http-request set-log-level silent
            dfb http-request set-var(txn.a) path
            dfb http-response replace-header Server ^b(.*) \\1
            dfb http-after-response del-header X-Reply
            -fb http-request redirect location /r@N@ code 307 if { path /c/x }
            -fb http-request return status 200 content-type text/plain string r@N@ if { path /a/b }
            -fb tcp-request content reject if { src 127.0.0.9 }
            df- option dontlognull
            df- option clitcpka
            df- timeout client-fin 9s
            d-b balance source
            d-b balance first
            d-b balance hdr(X-A)
            d-b retry-on conn-failure
            d-b option abortonclose
            d-b option srvtcpka
            d-b option tcp-check
            d-b fullconn 9@N@
            d-b timeout server 1@N@s
            d-b default-server rise 1 fall 9 slowstart 1s
            """.lines().toList();

    private final Random random;

    RandomRules(long seed) {
        this.random = new Random(seed);
    }

    /** A frontend with this name and port, and its backends. */
    String proxies(String name, int port) {
        StringBuilder text = new StringBuilder("frontend " + name + "\nbind 127.0.0.1:" + port + "\n" + acls());
        for (int i = random.nextInt(4); i >= 0; i--) {
            text.append(rule());
            text.append("use_backend " + name + pick(List.of("A", "B", "C")) + condition());
        }
        text.append(random.nextInt(4) == 0 ? "" : "default_backend " + name + "A\n");
        for (String letter : List.of("A", "B", "C")) {
            text.append("backend " + name + letter + "\nserver s @" + letter + "@\n" + acls());
            text.append(random.nextBoolean() ? rule() : "");
        }
        return text.toString();
    }

    /** A whole file with one frontend, whose sections inherit settings and override them. */
    String withSettings(int port) {
        // Only named defaults can have rules, and frontends and backends cannot share those.
        boolean named = random.nextBoolean();
        String base = "mode http\ntimeout connect 5s\ntimeout client 30s\ntimeout server 30s\n";
        StringBuilder text =
                new StringBuilder("defaults" + (named ? " f\n" : "\n") + base + settings(named ? "df." : "d..", named));
        text.append("frontend web\nbind 127.0.0.1:" + port + "\n" + settings(".f.", true));
        text.append(random.nextInt(3) == 0 ? acls() + rule() : "");
        text.append("use_backend B if { hdr(x-b) 1 }\ndefault_backend A\n");
        text.append(named ? "defaults b\n" + base + settings("d.b", true) : "");
        for (String letter : List.of("A", "B")) {
            text.append("backend " + letter + "\n" + settings("..b", true) + "server s @" + letter + "@");
            text.append(pick(List.of("\n", " check\n", " maxconn 9\n", "\nserver t @C@ backup\n")));
        }
        return text.toString();
    }

    private String settings(String sections, boolean withRules) {
        List<String> allowed = SETTINGS.stream()
                .filter(line ->
                        line.matches(sections + " .*") && (withRules || !line.matches("... http-(re[qs]|after).*")))
                .toList();
        // These interact across sections, so they are drawn more often.
        List<String> shared =
                allowed.stream().filter(line -> line.contains("forwardfor")).toList();
        return Stream.concat(
                        Stream.generate(() -> pick(shared)).limit(random.nextInt(2)),
                        Stream.generate(() -> pick(allowed)).limit(random.nextInt(6)))
                .distinct()
                .map(line -> line.substring(4).replace("@N@", String.valueOf(random.nextInt(10))) + "\n")
                .collect(Collectors.joining());
    }

    SampleRequest request(int port) {
        SampleRequest request = SampleRequest.get(pick(PATHS))
                .to(port)
                .withHost(pick(List.of("one.test", "ONE.test", "two.test", "two.test:81", "www.two.test", "other")))
                .withMethod(pick(List.of("GET", "GET", "POST", "DELETE")))
                .from("127.0.0." + (1 + random.nextInt(4)));
        for (String header : List.of("X-A: 1", "X-A: 2, 1", "X-B: 1", "Cookie: d=2; c=1")) {
            request = random.nextInt(4) == 0 ? request.withHeader(header) : request;
        }
        return request;
    }

    private String acls() {
        return Stream.of("p", "q", "q")
                .map(name -> "acl " + name + " " + pick(ACLS) + "\n")
                .collect(Collectors.joining());
    }

    private String rule() {
        return pick(List.of(
                        "http-request deny",
                        "http-request deny deny_status 429",
                        "http-request allow",
                        "http-request redirect location /elsewhere",
                        "redirect prefix /p code 301",
                        "http-request return status 200 content-type text/plain string here",
                        "http-request set-header X-A 1",
                        "http-request del-header X-A",
                        "http-request add-header X-B 2",
                        "http-request set-header X-C %[src]"))
                + condition();
    }

    private String condition() {
        StringBuilder condition = new StringBuilder(random.nextInt(5) == 0 ? " unless" : " if");
        for (int i = random.nextInt(3); i >= 0; i--) {
            condition.append(random.nextInt(4) == 0 ? " !" : " ");
            condition.append(pick(List.of("p", "q", "{ " + pick(ACLS) + " }", "{ " + pick(ACLS) + " }")));
            condition.append(i > 0 && random.nextInt(3) == 0 ? " or" : "");
        }
        return condition + "\n";
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
