package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives each directive its first outcome, by its name. The translation can only make it worse. A directive that is not
 * listed gets none, and so is refused as a possible guard.
 */
@NullMarked
final class KnownDirectives {

    /** {@code names} may end in " = VALUE": with that value, the directive asks for what Millrace does anyway. */
    private record Rule(Pattern names, String harmlessValue, String text) {}

    private static final Pattern TUNING = names("""
            user worker_\\w+ pid daemon master_process error_log events load_module pcre_jit timer_resolution lock_file
            working_directory env thread_pool debug_points ssl_engine ssl_object_cache_inheritable quic_\\w+ http3\\w*
            sendfile\\w* tcp_nopush tcp_nodelay aio\\w* directio\\w* read_ahead output_buffers postpone_output send_lowat
            \\w+_buffer_size \\w+_buffers \\w+_buffers_size \\w+_buffering \\w+_temp_path \\w+_temp_file_\\w+ \\w+_pool_size
            \\w+_hash_(?:max|bucket)_size client_body_in_\\w+ open_(?:log_)?file_cache\\w* lingering_\\w+ reset_timedout_connection
            keepalive keepalive_(?:requests|time|disable|min_timeout) zone resolver_timeout \\w+_socket_keepalive proxy_send_lowat
            http2_\\w+ spdy_\\w+ log_not_found log_subrequest rewrite_log uninitialized_variable_warn \\w+_log_level log_format
            server_tokens msie_\\w+ gzip_(?:disable|http_version|proxied|vary|window|hash) (?:brotli|zstd)_(?:comp_level|min_length|window)
            ssl_(?:session_cache|session_timeout|session_ticket_key|dhparam|ecdh_curve|prefer_server_ciphers|certificate_cache)
            ssl_(?:stapling_verify|stapling_responder|handshake_timeout|dyn_rec_\\w+) \\w+_ssl_session_reuse preread_timeout
            (?:fastcgi|uwsgi|scgi)_(?!pass$)\\w+ proxy_cache_path proxy_protocol_timeout proxy_half_close ntlm
            recursive_error_pages chunked_transfer_encoding proxy_force_ranges proxy_ignore_client_abort
            autoindex_\\w+ sub_filter_\\w+ ssi_\\w+ charset_\\w+ source_charset override_charset limit_conn_(?:zone|status|dry_run)
            vhost_traffic_status_zone lua_(?:package_c?path|shared_dict|code_cache) status_zone
            """);

    private static final Pattern TRANSLATED = names("""
            http stream server upstream location listen server_name map geo split_clients entry if set rewrite return break
            root alias index try_files internal default_type disable_symlinks error_page limit_except satisfy allow deny
            auth_basic auth_basic_user_file auth_request auth_request_set limit_req limit_req_(?:zone|status|dry_run)
            limit_rate limit_rate_after client_max_body_size client_header_timeout keepalive_timeout underscores_in_headers
            ignore_invalid_headers large_client_header_buffers set_real_ip_from real_ip_header real_ip_recursive access_log
            add_header add_header_inherit expires more_set_headers more_clear_headers http2 ssl valid_referers
            (?:gzip|brotli|zstd)(?:_types|_static)? gzip_comp_level gzip_min_length
            (?:proxy|grpc)_(?:pass|set_header|hide_header|pass_header|connect_timeout|read_timeout|next_upstream(?:_tries)?)
            (?:proxy|grpc)_ssl_(?:verify|name|server_name|certificate|certificate_key|trusted_certificate)
            proxy_(?:http_version|redirect|cookie_\\w+|intercept_errors|bind|method|set_body|pass_request_\\w+|no_cache)
            proxy_cache(?!_purge|_path)\\w* proxy_ignore_headers proxy_(?:ssl|timeout|protocol|responses|requests)
            ssl_(?:certificate|certificate_key|password_file|protocols|session_tickets|reject_handshake|preread|alpn)
            ssl_(?:verify_client|verify_depth|client_certificate|trusted_certificate|crl)
            least_conn least_time fair random ip_hash hash sticky
            """);

    private static final List<Rule> DIFFERENT = rules("""
            ssl_ciphers ssl_conf_command \\w+_ssl_(?:ciphers|protocols|conf_command|verify_depth) : Millrace uses the ciphers of its TLS profile
            ssl_stapling = off : no OCSP response is fetched; a certificate's ocsp can name a file
            ssl_stapling_file : not stapled until you name it in the certificate's ocsp
            ssl_early_data = off : clients cannot send early data
            send_timeout client_body_timeout \\w+_send_timeout \\w+_next_upstream_timeout : Millrace limits silence in both directions together, with stream-idle
            limit_conn : connections are not limited for each client; see rate-limit and max-connections
            proxy_(?:upload|download|limit)_rate = 0 : not limited; see bandwidth-groups
            types : Millrace uses its own media types; set Content-Type in response-headers for others
            charset = utf-8 : files are declared as UTF-8, and a backend's Content-Type stays as it is
            etag = on : files always have an ETag
            if_modified_since max_ranges : Millrace follows the rules of HTTP for conditional and range requests
            absolute_redirect port_in_redirect server_name_in_redirect = off : a redirect to a path never has a host or port
            merge_slashes = on : routes match the path with its slashes merged
            autoindex fancyindex\\w* = off : directories are not listed
            gunzip = off : a compressed response is not unpacked for a client that does not accept it
            stub_status vhost_traffic_status_display\\w* : responds with 404; the admin API has /metrics
            resolver : names are resolved by /etc/resolv.conf, unless you set dns.servers
            add_trailer : no trailer is added
            slice = 0 : the cache fetches whole responses
            mirror mirror_request_body = off : requests are not mirrored; add mirror: { pool: NAME } to the route
            queue : requests above max_conns do not wait; see the pool's limits.queue
            mp4\\w* flv : files are served as they are, and players seek with range requests
            opentracing\\w* otel_\\w+ = off : no traces are sent; see tracing
            auth_delay : a failed login is answered at once
            """);

    private static final List<Rule> REFUSED = rules("""
            fastcgi_pass uwsgi_pass scgi_pass memcached_pass passenger_enabled = off : Millrace forwards only HTTP; let the application serve HTTP, or keep nginx as its backend
            \\w+_by_lua\\w* js_\\w+ perl\\w* echo\\w* : Millrace runs no scripts; keep nginx as a backend for this part
            sub_filter subs_filter ssi add_(?:before|after)_body xslt_\\w+ image_filter\\w* = off : Millrace does not change bodies; do that in the backend
            dav_\\w+ create_full_put_path empty_gif proxy_store\\w* = off : Millrace only reads files; keep nginx as a backend for this part
            health_check check match : set the pool's health-check by hand
            proxy_cache_purge : use millrace ctl purge
            auth_jwt\\w* = off : set auth.jwt by hand
            secure_link\\w* auth_ldap\\w* auth_pam\\w* modsecurity\\w* = off : Millrace has no such check; move it to a service for auth.forward
            geoip\\w* : routes cannot match a country; list its networks in access
            """);

    /** The blocks in which a directive has an effect, for those that must not be dropped anywhere else. */
    private static final Map<Pattern, Pattern> PLACES = Map.of(
            names("if set rewrite return break try_files"), names("server location if"),
            names("location"), names("server location"),
            names("listen server_name"), names("server"),
            names("proxy_pass grpc_pass"), names("location if limit_except stream-server"),
            names("allow deny auth_basic auth_request"),
                    names("http server location limit_except stream stream-server"),
            names("set_real_ip_from real_ip_header"), names("http server stream stream-server"),
            names("server"), names("http stream upstream"));

    private static final Pattern SERVES_CONTENT =
            names("\\w+_pass \\w*content\\w* stub_status echo\\w* empty_gif passenger_enabled perl dav_methods");

    private KnownDirectives() {}

    /** {@code parent} is the name of the block, with "stream-server" for a server of a stream. */
    static void classify(Directive directive, String parent, Translation out) {
        String name = directive.name();
        boolean isMisplaced = PLACES.entrySet().stream()
                .anyMatch(place -> place.getKey().matcher(name).matches()
                        && !place.getValue().matcher(parent).matches()
                        && !(parent.equals("stream-server") && name.matches("listen|server_name|set|return")));
        if (name.equals("include") || isMisplaced) {
            return;
        }
        if (name.equals("set") && directive.arg(0).equals("$args")) {
            out.refused(directive, "Millrace keeps the client's query; rewrite.to can add to it");
        } else if (TRANSLATED.matcher(name).matches()) {
            out.translated(directive);
            if (directive.args().stream().anyMatch(arg -> arg.matches("(?s).*\\$\\{[A-Z_].*"))) {
                out.differs(
                        directive,
                        "has an environment variable that is not set here; set it for Millrace, which"
                                + " expands it in addresses, names and headers, or set it and import again");
            }
            String own = parent.equals("stream") && name.equals("server") ? "stream-server" : name;
            directive.children().forEach(child -> classify(child, own, out));
        } else if (TUNING.matcher(name).matches()) {
            out.ignored(directive);
        } else if (apply(DIFFERENT, directive, out, out::differs)) {
            directive.children().forEach(out::translated);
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
                .filter(directive -> !directive.name().matches("(?:proxy|grpc)_pass")
                        && !directive.arg(0).equals("off"))
                .findFirst()
                .orElse(null);
    }

    private static boolean apply(
            List<Rule> rules, Directive directive, Translation out, BiConsumer<Directive, String> outcome) {
        for (Rule rule : rules) {
            if (rule.names().matcher(directive.name()).matches()) {
                if (!rule.harmlessValue().isEmpty() && directive.arg(0).equalsIgnoreCase(rule.harmlessValue())) {
                    out.translated(directive);
                } else {
                    outcome.accept(directive, rule.text());
                }
                return true;
            }
        }
        return false;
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
