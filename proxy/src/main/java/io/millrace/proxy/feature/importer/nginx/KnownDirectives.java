package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives each directive its first outcome, by its name. A known one must still be read to count as translated. One that
 * is not listed gets no outcome, and so is refused as a possible guard.
 */
@NullMarked
final class KnownDirectives {

    /** {@code names} may end in " = VALUE": with that value, the directive asks for what Millrace does anyway. */
    private record Rule(Pattern names, String harmlessValue, String text) {}

    private static final Pattern TUNING = names("""
            user pid daemon master_process error_log events load_module pcre_jit timer_resolution lock_file
            worker_(?:processes|connections|priority|cpu_affinity|rlimit_core|rlimit_nofile|shutdown_timeout)
            working_directory env thread_pool debug_points ssl_engine ssl_object_cache_inheritable
            quic_(?:bpf|gso|retry|host_key|active_connection_id_limit) http3(?:_hq|_max_concurrent_streams|_stream_buffer_size)?
            sendfile(?:_max_chunk)? tcp_nopush tcp_nodelay aio(?:_write)? directio(?:_alignment)? read_ahead postpone_output send_lowat
            (?:client_body|proxy|grpc|ssl|preread|subrequest_output|mp4|mp4_max)_buffer_size (?:output|proxy|gzip|gunzip|brotli|zstd)_buffers
            proxy_(?:busy_buffers_size|temp_path|temp_file_write_size)
            (?:connection|request)_pool_size (?:types|server_names|variables|map|referer|proxy_headers)_hash_(?:max|bucket)_size
            client_body_(?:temp_path|in_file_only|in_single_buffer) open_log_file_cache open_file_cache(?:_errors|_min_uses|_valid)?
            lingering_(?:close|time|timeout) reset_timedout_connection (?:proxy|grpc)_(?:socket_keepalive|ssl_session_reuse)
            keepalive keepalive_(?:requests|time|disable|min_timeout) zone resolver_timeout proxy_send_lowat
            http2_(?:(?:body_preread|chunk|recv_buffer|max_field|max_header)_size|(?:idle|recv)_timeout|max_requests)
            http2_(?:push|push_preload|max_concurrent_pushes) spdy_(?:chunk_size|headers_comp)
            log_not_found log_subrequest rewrite_log uninitialized_variable_warn limit_(?:req|conn)_log_level log_format
            server_tokens msie_(?:padding|refresh) gzip_(?:disable|http_version|proxied|vary|window|hash) (?:brotli|zstd)_(?:comp_level|min_length|window)
            ssl_(?:session_cache|session_ticket_key|dhparam|ecdh_curve|prefer_server_ciphers|certificate_cache)
            ssl_(?:stapling_verify|stapling_responder|dyn_rec_(?:enable|size_lo|size_hi|threshold|timeout)) preread_timeout
            (?:uwsgi|scgi)_(?!pass$)\\w+ proxy_cache_path proxy_protocol_timeout proxy_half_close ntlm
            recursive_error_pages chunked_transfer_encoding proxy_force_ranges
            autoindex_(?:exact_size|format|localtime) sub_filter_(?:last_modified|once|types) charset_(?:map|types) source_charset override_charset
            ssi_(?:last_modified|min_file_chunk|silent_errors|types|value_length)
            worker_aio_requests worker_rlimit_sigpending google_perftools_profiles ssl_(?:certificate_compression|ocsp_cache|ocsp_responder)
            (?:proxy|grpc)_ssl_certificate_cache memcached_(?!pass$)\\w+ userid_\\w+ addition_types open_file_cache_events http2_pool_size
            (?:ancient|modern)_browser(?:_value)? http2_streams_index_size gzip_no_buffer postpone_gzipping
            vhost_traffic_status_zone lua_(?:package_c?path|shared_dict|code_cache) status_zone
            """);

    private static final Pattern KNOWN = names("""
            http stream server upstream location listen server_name map geo split_clients entry if set rewrite return break
            root alias index try_files internal default_type error_page limit_except satisfy allow deny
            auth_basic auth_basic_user_file auth_request auth_request_set limit_(?:req|conn)(?:_zone|_dry_run)?
            client_header_buffer_size http2_max_concurrent_streams ssl_session_timeout ssl_handshake_timeout
            (?:proxy_)?limit_rate limit_rate_after client_max_body_size client_header_timeout keepalive_timeout underscores_in_headers
            ignore_invalid_headers large_client_header_buffers set_real_ip_from real_ip_header real_ip_recursive access_log
            add_header add_header_inherit expires more_set_headers more_clear_headers http2 ssl valid_referers proxy_ignore_client_abort
            (?:gzip|brotli|zstd)(?:_types|_static)? gzip_comp_level gzip_min_length
            (?:proxy|grpc)_(?:pass|set_header|hide_header|pass_header|connect_timeout|read_timeout|next_upstream(?:_tries)?)
            (?:proxy|grpc)_ssl_(?:verify|verify_depth|name|server_name|certificate|certificate_key|trusted_certificate)
            proxy_(?:http_version|redirect|cookie_(?:domain|path|flags)|intercept_errors|bind|method|set_body|pass_request_(?:body|headers)|no_cache)
            proxy_cache_(?:key|bypass|valid|use_stale) fastcgi_(?:param|index|split_path_info)
            proxy_cache proxy_ignore_headers proxy_(?:ssl|timeout|protocol|responses|requests)
            ssl_(?:certificate|certificate_key|password_file|protocols|session_tickets|reject_handshake|preread|alpn)
            ssl_(?:verify_client|verify_depth|client_certificate|trusted_certificate|crl)
            proxy_(?:(?:request_)?buffering|max_temp_file_size) least_conn least_time fair random ip_hash hash sticky
            """);

    private static final Pattern ALWAYS_DIFFERENT = names("ssl_ciphers (?:proxy_|grpc_)?send_timeout");

    private static final List<Rule> DIFFERENT = rules("""
            ssl_conf_command (?:proxy|grpc)_ssl_(?:ciphers|protocols|conf_command) : Millrace uses the ciphers of its TLS profile
            limit_(?:req|conn)_status = 429 : a request above the limit gets 429
            proxy_cache_(?:methods|convert_head) : only GET and HEAD are served from the cache
            fastcgi_keep_conn = off : each request has its own connection, so that no idle one holds a PHP worker
            proxy_cache_min_uses = 1 : a response is stored at its first use
            proxy_cache_(?:revalidate|background_update|max_range_offset|lock\\w*) : \
            Millrace's cache decides by itself when it revalidates, and which requests wait for one fetch
            ssl_stapling = off : no OCSP response is fetched; a certificate's ocsp can name a file
            ssl_stapling_file : not stapled until you name it in the certificate's ocsp
            ssl_early_data = off : clients cannot send early data
            (?:proxy|grpc)_next_upstream_timeout : retries are limited by their number, not by time
            client_body_timeout : after this time, a body must keep up the listener's limits.min-body-rate
            types : Millrace uses its own media types, unless these keep browsers from running files; set Content-Type in response-headers for others
            charset = utf-8 : files are declared as UTF-8, and a backend's Content-Type stays as it is
            etag = on : files always have an ETag
            if_modified_since max_ranges : Millrace follows the rules of HTTP for conditional and range requests
            absolute_redirect port_in_redirect server_name_in_redirect = off : a redirect to a path never has a host or port
            merge_slashes = on : routes match the path with its slashes merged
            autoindex fancyindex\\w* = off : directories are not listed
            gunzip = off : a compressed response is not unpacked for a client that does not accept it
            stub_status vhost_traffic_status_display\\w* : responds with 404; the admin API has /metrics
            resolver : names are resolved by /etc/resolv.conf, unless you set dns.servers
            add_trailer(?:_inherit)? : no trailer is added
            proxy_pass_trailers = on : trailers are forwarded
            early_hints : a backend's 103 is forwarded whatever this says
            userid = off : no cookie is set to identify clients
            random_index = off : a directory gets its index file
            pagespeed = off : pages are not optimized
            (?:proxy_|grpc_)?ssl_key_log : TLS keys are not logged
            slice = 0 : the cache fetches whole responses
            mirror mirror_request_body = off : requests are not mirrored; add mirror: { pool: NAME } to the route
            queue : requests above max_conns do not wait; see the pool's limits.queue
            mp4 mp4_start_key_frame flv : files are served as they are, and players seek with range requests
            opentracing\\w* otel_\\w+ = off : no traces are sent; see tracing
            """);

    private static final List<Rule> REFUSED = rules("""
            uwsgi_pass scgi_pass memcached_pass passenger_enabled = off : Millrace forwards only HTTP and FastCGI; keep this nginx as a backend. Let its server listen on 127.0.0.1:8081 only, with set_real_ip_from 127.0.0.1 and real_ip_header X-Forwarded-For. Then add the pool { name: nginx, endpoints: [ 127.0.0.1:8081 ] }, and replace the routes of that server with { pool: nginx }
            \\w+_by_lua\\w* js_\\w+ perl\\w* echo\\w* : Millrace runs no scripts; keep nginx as a backend for this part
            sub_filter subs_filter ssi add_(?:before|after)_body xslt_\\w+ image_filter\\w* = off : Millrace does not change bodies; do that in the backend
            dav_\\w+ create_full_put_path empty_gif proxy_store\\w* = off : Millrace only reads files; keep nginx as a backend for this part
            health_check check match : set the pool's health-check by hand
            ssl_ocsp = off : client certificates are checked only against tls.client-auth.crl; set that
            grpc_intercept_errors = off : clients see the backend's errors; add error-pages by hand
            proxy_cache_purge : use millrace ctl purge
            proxy_(?:upload|download)_rate = 0 : set response-rate or bandwidth-groups by hand
            auth_delay = 0s : a failed login gets its response at once; add a rate-limit against password guessing
            disable_symlinks = off : Millrace follows the links that stay below the root; check that users cannot create any
            auth_jwt\\w* = off : set auth.jwt by hand
            secure_link\\w* auth_ldap\\w* auth_pam\\w* modsecurity\\w* = off : Millrace has no such check; move it to a service for auth.forward
            geoip\\w* : routes cannot match a country; list its networks in access
            """);

    /** The blocks in which a directive has an effect, for those that must not be dropped anywhere else. */
    private static final Map<Pattern, Pattern> PLACES = Map.of(
            names("if set rewrite return break try_files"),
            names("server location if"),
            names("limit_req real_ip_header"),
            names("http server location"),
            names("location"),
            names("server location"),
            names("listen server_name"),
            names("server"),
            names("proxy_pass grpc_pass"),
            names("location if limit_except stream-server"),
            names("allow deny auth_basic auth_request limit_conn"),
            names("http server location limit_except stream stream-server"),
            names("set_real_ip_from"),
            names("http server stream stream-server"),
            names("server"),
            names("http stream upstream"));

    /** The known arguments, for directives whose translation would pass over others. */
    private static final Map<String, Pattern> ARGUMENTS = Map.of(
            "listen", names("""
                    [^\\s]+(?:\\s(?:default(?:_server)? ssl http[23] spdy quic udp proxy_protocol deferred bind reuseport multipath
                    ipv6only=o(?:n|ff) (?:backlog|rcvbuf|sndbuf|fastopen|so_keepalive|accept_filter)=\\S+)(?!\\S))*+
                    """),
            "limit_req", Pattern.compile("(?: ?(?:(?:zone|burst|delay)=\\S+|nodelay))++"),
            "limit_req_zone", Pattern.compile("(?!.* sync\\b).*"),
            "large_client_header_buffers", Pattern.compile("[0-9]+ [0-9]{1,9}[kKmM]?"));

    /** The most arguments of the directives that are run or looked up, whose translation reads up to that many. */
    private static final Map<String, Integer> MAX_ARGUMENTS = Map.of(
            "return",
            2,
            "rewrite",
            3,
            "set",
            2,
            "break",
            0,
            "internal",
            0,
            "allow",
            1,
            "deny",
            1,
            "map",
            2,
            "geo",
            2,
            "entry",
            2);

    private static final Pattern GUARDS = names("""
            allow deny satisfy auth_(?:basic|basic_user_file|request) limit_(?:req|conn|rate) client_max_body_size
            ssl_(?:verify_client|client_certificate|crl) (?:proxy|grpc)_ssl_verify
            proxy_(?:no_cache|cache_key|cache_bypass|method|set_body|pass_request_headers)
            """);

    private static final Pattern SERVES_CONTENT = names(
            "\\w+_pass \\w*content\\w* stub_status \\w+_status_display echo\\w* empty_gif passenger_enabled perl dav_methods");

    private KnownDirectives() {}

    /** {@code parent} is the name of the block, with "stream-server" for a server of a stream. */
    static void classify(Directive directive, String parent, Translation out) {
        String name = listedName(directive);
        boolean isMisplaced = PLACES.entrySet().stream()
                .anyMatch(place -> place.getKey().matcher(name).matches()
                        && !place.getValue().matcher(parent).matches()
                        && !(parent.equals("stream-server") && name.matches("listen|server_name|set|return")));
        if (name.equals("include") || isMisplaced) {
            return;
        }
        Pattern arguments = ARGUMENTS.get(name);
        if (GUARDS.matcher(name).matches()) {
            out.markGuard(directive);
        }
        if (directive.args().size() > MAX_ARGUMENTS.getOrDefault(name, Integer.MAX_VALUE)
                || (arguments != null
                        && !arguments
                                .matcher(String.join(" ", directive.args()))
                                .matches())) {
            out.refusedGuard(
                    directive,
                    "has a parameter that the importer does not know; find its equivalent in the manual, or delete it");
        } else if (name.equals("max_ranges") && directive.arg(0).equals("0")) {
            out.refusedGuard(directive, "Millrace serves single ranges; add a route that denies requests with Range");
        } else if (name.equals("types") && FileTypes.isStandard(directive)) {
            out.covered(directive);
            directive.children().forEach(out::covered);
        } else if (name.equals("set") && directive.arg(0).equals("$args")) {
            out.refusedGuard(directive, "Millrace keeps the client's query; rewrite.to can add to it");
        } else if (KNOWN.matcher(name).matches()) {
            out.known(directive);
            if (directive.args().stream().anyMatch(arg -> arg.matches("(?s).*\\$\\{[A-Z_].*"))) {
                out.needsAction(
                        directive,
                        "has an environment variable that is not set here; set it for Millrace, which"
                                + " expands it in addresses, names and headers, or set it and import again");
            }
            String own = parent.equals("stream") && name.equals("server") ? "stream-server" : name;
            directive.children().forEach(child -> classify(child, own, out));
        } else if (ALWAYS_DIFFERENT.matcher(name).matches()) {
            out.alwaysDiffers(directive);
        } else if (TUNING.matcher(name).matches()) {
            out.ignored(directive);
        } else if (apply(DIFFERENT, directive, out, out::differs)) {
            directive.children().forEach(out::covered);
        } else {
            apply(REFUSED, directive, out, out::refusedGuard);
        }
    }

    /** A directive that makes a location respond in a way of its own, so that its files must not be served. */
    static @Nullable Directive foreignContent(NginxScope... scopes) {
        return Stream.of(scopes)
                .flatMap(scope -> scope.names().stream()
                        .filter(name -> SERVES_CONTENT.matcher(name).matches())
                        .flatMap(name -> scope.own(name).stream()))
                .filter(directive -> !directive.name().matches("(?:proxy|grpc|fastcgi)_pass")
                        && !directive.arg(0).equals("off"))
                .findFirst()
                .orElse(null);
    }

    private static boolean apply(
            List<Rule> rules, Directive directive, Translation out, BiConsumer<Directive, String> outcome) {
        for (Rule rule : rules) {
            if (rule.names().matcher(listedName(directive)).matches()) {
                if (!rule.harmlessValue().isEmpty() && directive.arg(0).equalsIgnoreCase(rule.harmlessValue())) {
                    out.covered(directive);
                } else {
                    outcome.accept(directive, rule.text());
                }
                return true;
            }
        }
        return false;
    }

    /** Most settings of FastCGI mean the same as those of the proxy module. */
    private static String listedName(Directive directive) {
        return directive.name().replaceFirst("^fastcgi_(?!param|index|split_path_info|keep_conn)", "proxy_");
    }

    private static Pattern names(String list) {
        return Pattern.compile(list.strip().replaceAll("\\s+", "|"));
    }

    private static List<Rule> rules(String table) {
        return table.lines()
                .map(line -> line.split(" : ", 2))
                .map(columns -> new Rule(
                        names(columns[0].replaceFirst(" = .*", "")),
                        columns[0].contains(" = ") ? columns[0].replaceFirst(".* = ", "") : "",
                        columns[1]))
                .toList();
    }
}
