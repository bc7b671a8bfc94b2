package io.millrace.proxy.traffic.wire;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Recognizes families of request headers by their name, {@code name[from, to)}. */
@NullMarked
public final class HeaderFamilies {

    private static final byte[] X = Octets.ascii("x-");
    private static final byte[] META = Octets.ascii("-meta-");
    private static final byte[] FORWARDED = Octets.ascii("forwarded");

    /** The bits of an ASCII letter without its case. */
    private static final int LETTER = 0x1f;

    /** What follows {@code X-Forwarded-}, up to any further hyphen. */
    private static final NameIndex URL_PARTS = new NameIndex(List.of(
            "base context https method path port prefix protocol query scheme script server ssl uri url".split(" ")));

    private static final List<String> OF_URL = names("""
            cf-visitor cloudfront-forwarded-proto fastly-ssl front-end-https x-arr-ssl x-envoy-original-path x-host
            x-http-host-override x-original-host x-original-method x-original-prefix x-original-proto x-original-uri
            x-original-url x-rewrite-url x-scheme x-script-name x-url-scheme""");

    private static final List<String> OF_CLIENT = names("""
            cf-connecting-ip cf-connecting-ipv6 cf-pseudo-ipv4 client-ip cloudfront-viewer-address fastly-client-ip
            fly-client-ip forwarded-for proxy-client-ip true-client-ip wl-proxy-client-ip x-appengine-user-ip
            x-azure-clientip x-azure-socketip x-client-ip x-cluster-client-ip x-envoy-external-address x-envoy-internal
            x-forwarded x-original-for x-original-forwarded-for x-originating-ip x-proxyuser-ip x-real-ip x-remote-addr
            x-remote-ip
            ssl-client-cert ssl-client-issuer-dn ssl-client-subject-dn ssl-client-verify x-arr-clientcert x-client-cert
            x-forwarded-client-cert x-forwarded-tls-client-cert x-forwarded-tls-client-cert-info x-ssl-cert
            x-ssl-client-cert""");

    /** CGI turns Proxy into HTTP_PROXY, through which many libraries then send the application's own requests. */
    private static final List<String> OF_PROXIES =
            Stream.of(OF_URL, OF_CLIENT, List.of("proxy")).flatMap(List::stream).toList();

    private static final NameIndex URL_INDEX = new NameIndex(OF_URL);
    private static final NameIndex PROXY_INDEX = new NameIndex(OF_PROXIES);
    private static final HeaderName[] PROXY_NAMES =
            OF_PROXIES.stream().map(HeaderName::of).toArray(HeaderName[]::new);

    /** For each first letter, a bit for each length of a proxy's report. It spares ordinary headers the lookup. */
    private static final long[] PROXY_LENGTHS = lengthsByInitial();

    private HeaderFamilies() {}

    private static long[] lengthsByInitial() {
        long[] lengths = new long[LETTER + 1];
        OF_PROXIES.forEach(name -> lengths[name.charAt(0) & LETTER] |= 1L << name.length());
        // The X-Forwarded- family has names of any length.
        lengths['x' & LETTER] = -1;
        return lengths;
    }

    private static List<String> names(String text) {
        return List.of(text.split("\\s+"));
    }

    /** The user's metadata for an object store, {@code [X-]VENDOR-Meta-NAME}. No proxy vouches for such a header. */
    static boolean isObjectMetadata(byte[] name, int from, int to) {
        int vendor = Octets.startsAnyCase(X, name, from, to) ? from + X.length : from;
        return Octets.startsAnyCase(META, name, wordEnd(name, vendor, to), to);
    }

    /** Such as X-Forwarded-Port or X-Original-URL, from which frameworks build the request's URL. */
    public static boolean describesUrl(byte[] name, int from, int to) {
        return URL_INDEX.find(name, from, to) >= 0 || isForwardedUrlPart(name, from, to);
    }

    /** What backends believe as a proxy's report on the client or its URL, beyond the headers of {@link FieldName}. */
    public static boolean isProxyReport(byte[] name, int from, int to) {
        return from < to
                && (PROXY_LENGTHS[name[from] & LETTER] >>> (to - from) & 1) != 0
                && isListedReport(name, from, to);
    }

    private static boolean isListedReport(byte[] name, int from, int to) {
        return PROXY_INDEX.find(name, from, to) >= 0 || isForwardedUrlPart(name, from, to);
    }

    /** Like {@link #isProxyReport}, but also for aliases such as X_Real_IP. */
    static boolean resemblesProxyReport(byte[] name, int from, int to) {
        for (HeaderName each : PROXY_NAMES) {
            if (each.matchesAlias(name, from, to)) {
                return true;
            }
        }
        return isForwardedUrlPart(name, from, to);
    }

    private static boolean isForwardedUrlPart(byte[] name, int from, int to) {
        int part = from + X.length + FORWARDED.length + 1;
        return part < to
                && Octets.lower(name[from]) == 'x'
                && isSeparator(name[from + 1])
                && isSeparator(name[part - 1])
                && Octets.startsAnyCase(FORWARDED, name, from + X.length, to)
                && URL_PARTS.find(name, part, wordEnd(name, part, to)) >= 0;
    }

    private static int wordEnd(byte[] name, int from, int to) {
        int at = from;
        while (at < to && !isSeparator(name[at])) {
            at++;
        }
        return at;
    }

    private static boolean isSeparator(byte octet) {
        return octet == '-' || Octets.odd(octet);
    }
}
