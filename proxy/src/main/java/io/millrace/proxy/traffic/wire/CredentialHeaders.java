package io.millrace.proxy.traffic.wire;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The request headers that may identify a user: all but the ordinary ones of browsers, proxies and tracers.
 *
 * <p>Why: an application can give its credential any name. A name that is missing here costs only a cache miss.
 */
@NullMarked
public final class CredentialHeaders {

    private static final NameIndex OF_CLIENTS = index("""
            accept accept-charset accept-encoding accept-language alt-used available-dictionary cache-control
            content-type device-memory dictionary-id dnt downlink dpr early-data ect from if-match
            if-modified-since if-none-match if-range if-unmodified-since max-forwards origin pragma priority
            purpose range referer rtt save-data sec-browsing-topics sec-gpc sec-purpose sec-speculation-tags
            service-worker service-worker-navigation-preload upgrade-insecure-requests user-agent viewport-width
            width x-moz x-playback-session-id x-purpose x-requested-with""");

    private static final NameIndex OF_PROXIES = index("""
            akamai-origin-hop cdn-loop cf-connecting-ip cf-connecting-ipv6 cf-connecting-o2o cf-device-type
            cf-ew-via cf-ipcity cf-ipcontinent cf-ipcountry cf-iplatitude cf-iplongitude cf-metro-code
            cf-postal-code cf-pseudo-ipv4 cf-ray cf-region cf-region-code cf-request-id cf-timezone cf-visitor
            cf-warp-tag-id cf-worker cloudfront-forwarded-proto cloudfront-viewer-address cloudfront-viewer-asn
            cloudfront-viewer-city cloudfront-viewer-header-count cloudfront-viewer-header-order
            cloudfront-viewer-http-version cloudfront-viewer-ja3-fingerprint cloudfront-viewer-ja4-fingerprint
            cloudfront-viewer-latitude cloudfront-viewer-longitude cloudfront-viewer-metro-code
            cloudfront-viewer-postal-code cloudfront-viewer-time-zone cloudfront-viewer-tls fastly-client
            fastly-client-ip fastly-ff fastly-orig-accept-encoding fastly-ssl fly-client-ip fly-forwarded-port
            fly-forwarded-proto fly-forwarded-ssl fly-region fly-request-id front-end-https surrogate-capability
            true-client-ip via x-akamai-config-log-detail x-akamai-edgescape x-akamai-request-id x-amz-cf-id
            x-amzn-tls-cipher-suite x-amzn-tls-version x-appgw-trace-id x-arr-log-id x-azure-clientip x-azure-fdid
            x-azure-ja4-fingerprint x-azure-ref x-azure-requestchain x-azure-requestchainv2 x-azure-socketip
            x-client-ip x-cluster-client-ip x-envoy-attempt-count x-envoy-decorator-operation
            x-envoy-expected-rq-timeout-ms x-envoy-external-address x-envoy-internal x-envoy-peer-metadata
            x-envoy-peer-metadata-id x-forwarded-port x-forwarded-prefix x-forwarded-protocol x-forwarded-scheme
            x-forwarded-server x-forwarded-ssl x-forwarded-uri x-host x-original-forwarded-for x-original-host
            x-original-uri x-original-url x-real-ip x-rewrite-url x-scheme x-script-name x-timer x-url-scheme
            x-varnish""");

    private static final NameIndex OF_TRACERS = index("""
            b3 baggage correlation-context correlation-id elastic-apm-traceparent grpc-trace-bin newrelic
            request-context request-id sentry-trace sw8 sw8-correlation sw8-x uber-trace-id x-amzn-trace-id
            x-client-trace-id x-cloud-trace-context x-correlation-id x-datadog-origin x-datadog-parent-id
            x-datadog-sampling-priority x-datadog-tags x-datadog-trace-id x-dynatrace x-instana-l x-instana-s
            x-instana-t x-newrelic-id x-newrelic-transaction x-ot-span-context x-queue-start x-request-start
            x-span-id x-trace-id""");

    /** Wider prefixes have credentials, such as CF-Access-Client-Secret and X-Forwarded-User. */
    private static final HeaderName[] ORDINARY_PREFIXES = Stream.of(
                    "sec-fetch-", "sec-ch-", "x-b3-", "ot-tracer-", "cloudfront-is-", "cloudfront-viewer-country")
            .map(HeaderName::of)
            .toArray(HeaderName[]::new);

    private CredentialHeaders() {}

    private static NameIndex index(String names) {
        return new NameIndex(List.of(names.split("\\s+")));
    }

    /** Whether any header that the client sent may identify it. */
    public static boolean anyReceived(RequestHead head) {
        for (int field = 0; field < head.fieldCount() && head.received(field); field++) {
            if (mayIdentify(head, field)) {
                return true;
            }
        }
        return false;
    }

    /** Whether header number {@code field} may identify a user. */
    public static boolean mayIdentify(RequestHead head, int field) {
        return switch (head.kind(field)) {
            case HOST, CONTENT_LENGTH, DATE, EXPECT, CONNECTION, KEEP_ALIVE, PROXY_CONNECTION, TE -> false;
            case TRANSFER_ENCODING, UPGRADE, HTTP2_SETTINGS, X_REQUEST_ID, TRACEPARENT, TRACESTATE -> false;
            case FORWARDED, X_FORWARDED_FOR, X_FORWARDED_HOST, X_FORWARDED_PROTO -> false;
            default -> !isOrdinary(head, field);
        };
    }

    private static boolean isOrdinary(RequestHead head, int field) {
        byte[] bytes = head.bytes();
        int from = head.nameStart(field);
        int to = head.nameEnd(field);
        boolean ordinary = OF_CLIENTS.find(bytes, from, to) >= 0;
        for (int i = 0; !ordinary && i < ORDINARY_PREFIXES.length; i++) {
            ordinary = ORDINARY_PREFIXES[i].isPrefixOf(head, field);
        }
        return ordinary || OF_PROXIES.find(bytes, from, to) >= 0 || OF_TRACERS.find(bytes, from, to) >= 0;
    }
}
