package io.millrace.proxy.feature.importer.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where Millrace's defaults are stricter than the source, the output keeps the source's behaviour or the report says so. */
class StricterDefaultsTest {

    @TempDir
    Path directory;

    /** The output or the report has the second text, and neither has the third. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
            maxconn 9 ; get a client's X-Real-IP ; a path with ..
            @PROXY ; trusted-proxies: [10.0.0.9] ; get a client's X-Real-IP
            @PROXY|tcp-request connection reject if { src 192.0.2.0/24 } ; also get 403 ; X-Real-IP
            tcp-request connection reject if { src 192.0.2.0/24 } ; deny: [192.0.2.0/24] ; also get 403
            balance hdr(X-Real-IP) ; x-real-ip: '%{header.x-real-ip}' ; To do
            @API ; a path with .. ; another case
            @API|http-request deny if { hdr(a) b } ; a path with .. ; another case
            http-request deny if { path /admin } ; another case ; To do
            http-request deny if { path /admin* } ; path-regex ; =/admin
            http-request allow if { path /a }|http-request deny ; route-order: file ; To do
            @NAME if { path /a } ; X-CN: '%{header.X-CN}' ; no condition
            @NAME ; X-CN: '%{client_name}' ; header.X-CN
            http-request del-header X-CN|@NAME if { path /a } ; remove: [X-CN] ; header.X-CN
            http-request deny if { hdr(x-cn) -m found }|@NAME if { path /a } ; check the routes that test it ; header.X-CN
            cookie S insert dynamic|@API|backend other|cookie S insert ; add a suffix ; Refused
            cookie S insert dynamic|@API ; secret-file ; add a suffix
            """)
    void haproxy(String lines, String present, String absent) throws Exception {
        String source = ("defaults|mode http|backend api|server a 10.0.0.2:80|listen web|bind :80|server a 10.0.0.1:80|"
                        + lines + "|")
                .replace("@PROXY", "http-request set-src hdr(x-forwarded-for) if { src 10.0.0.9 }")
                .replace("@API", "use_backend api if { path /api }")
                .replace("@NAME", "http-request set-header X-CN %[ssl_c_s_dn(cn)]");
        ImportResult result = Imports.of(directory, "haproxy.cfg", source.replace('|', '\n'));
        Imports.valid(directory, result);
        assertThat(result.yaml() + Imports.report(result)).contains(present).doesNotContain(absent);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            location /a { return 302 /; } | get a client's X-Real-IP | another case
            set_real_ip_from 10.0.0.9; | trusted-proxies: [10.0.0.9] | get a client's X-Real-IP
            location /a { deny all; } | another case | To do
            location /a* { deny all; } | path-prefix: /a%2A | /a*
            location /a { proxy_set_header X-User $remote_user; APP } | X-User: '%{header.X-User}' | no condition
            location /a { proxy_set_header X-Api-Key $remote_user; APP } | X-Api-Key: '%{user}' | header.X-Api-Key
            location /a { grpc_pass a; } | underscore-names: drop | To do
            """)
    void nginx(String lines, String present, String absent) throws Exception {
        String source = "server { location / { APP } " + lines + " }";
        ImportResult result = Imports.of(directory, "nginx.conf", source.replace("APP", "proxy_pass http://a;"));
        Imports.valid(directory, result);
        assertThat(result.yaml() + Imports.report(result)).contains(present).doesNotContain(absent);
    }
}
