package io.millrace.proxy.feature.kubernetes.status;

import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The annotations of a Service whose meaning is known from their owners' manuals or sources.
 *
 * <p>Why: a name does not show what an annotation does. A copy can select the same load balancer, and without the copy
 * the new one can be public. So a cloud's annotations are listed one by one, never by a prefix or a word.
 * DigitalOcean's certificates are not listed: one of Let's Encrypt gives its domain a DNS record for the new address.
 */
@NullMarked
final class KnownAnnotations {

    /** Settings that any number of load balancers can have. */
    private static final Pattern SHARED = Pattern.compile("""
            (?x) service\\.beta\\.kubernetes\\.io/
              ( load-balancer-source-ranges
              | aws-load-balancer-
                ( type | nlb-target-type | internal | scheme | ip-address-type | subnets | security-groups
                | manage-backend-security-group-rules | proxy-protocol | backend-protocol | alpn-policy
                | ssl-(cert|ports|negotiation-policy) | connection-(idle-timeout|draining-(enabled|timeout))
                | access-log-(enabled|emit-interval|s3-bucket-name|s3-bucket-prefix)
                | cross-zone-load-balancing-enabled | additional-resource-tags | attributes
                | target-group-attributes | target-node-labels
                | healthcheck-(protocol|port|path|timeout|interval|success-codes|(un)?healthy-threshold) )
              | azure-
                ( load-balancer-(internal|internal-subnet|resource-group|tcp-idle-timeout|disable-tcp-reset)
                | load-balancer-health-probe-(protocol|interval|num-of-probe|request-path)
                | allowed-(service-tags|ip-ranges) | deny-all-except-load-balancer-source-ranges
                | disable-load-balancer-floating-ip | pip-tags | pip-ip-tags )
              | do-loadbalancer-
                ( type | protocol | algorithm | size-(slug|unit) | (allow|deny)-rules | (http|http2|tls)-ports
                | network | tls-passthrough | disable-lets-encrypt-dns-records | redirect-http-to-https
                | enable-(proxy-protocol|backend-keepalive) | http-idle-timeout-seconds
                | sticky-sessions-(type|cookie-name|cookie-ttl) | override-health-check
                | healthcheck-(path|protocol|(check-interval|response-timeout)-seconds|(un)?healthy-threshold) ) )
            | networking\\.gke\\.io/
              ( load-balancer-(type|subnet) | weighted-load-balancing
              | internal-load-balancer-(allow-global-access|subnet) )
            | cloud\\.google\\.com/(load-balancer-type|l4-rbs|network-tier)
            | load-balancer\\.hetzner\\.cloud/
              ( type | location | network-zone | node-selector | protocol | algorithm-type | uses-proxyprotocol
              | ipv6-disabled | disable-(public-network|private-ingress) | use-private-ip
              | http-(certificates|redirect-http|sticky-sessions|cookie-name|cookie-lifetime|status-codes)
              | health-check-(protocol|port|interval|timeout|retries|http-path|http-validate-certificate) )
            | metallb\\.(io|universe\\.tf)/address-pool
            | service\\.kubernetes\\.io/topology-(mode|aware-hints)""");

    /** Those of tools, the results that controllers record, and names or addresses that do not decide who connects. */
    private static final Pattern IRRELEVANT = Pattern.compile("""
            (?x) ([^/]+\\.)?
              ( helm\\.sh | argoproj\\.io | fluxcd\\.io | k14s\\.io | prometheus\\.io | millrace\\.io
              | (kubectl|config|external-dns(\\.alpha)?)\\.kubernetes\\.io ) /.+
            | kubernetes\\.io/(change-cause|description)
            | field\\.cattle\\.io/publicEndpoints | objectset\\.rio\\.cattle\\.io/.+
            | service\\.beta\\.kubernetes\\.io/
              ( aws-load-balancer-(name|eip-allocations|private-ipv4-addresses|ipv6-addresses)
              | azure-(load-balancer-ipv[46]|pip-name(-ipv6)?|dns-label-name) | do-loadbalancer-hostname )
            | kubernetes\\.digitalocean\\.com/load-balancer-id
            | cloud\\.google\\.com/neg(-status)?
            | networking\\.gke\\.io/(load-balancer-ip-addresses|target-pool|backend-service)
            | service\\.kubernetes\\.io/
              ( (tcp|udp|l3)-forwarding-rule | firewall-rule(-for-hc|-deny)? | backend-service | healthcheck ) (-ipv6)?
            | load-balancer\\.hetzner\\.cloud/(hostname|private-ipv4|ipv[46](-rdns)?)
            | metallb\\.(io|universe\\.tf)/ip-allocated-from-pool""");

    private KnownAnnotations() {}

    static boolean isSafeToCopy(String name) {
        return SHARED.matcher(name).matches();
    }

    static boolean isSafeToOmit(String name) {
        return IRRELEVANT.matcher(name).matches();
    }
}
