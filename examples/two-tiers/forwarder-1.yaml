# First tier: forwards packets to the proxies in the kernel. See docs/recovery/TWO-TIERS.md.
node: { name: forwarder-1 }
admin: {}
cluster:                                     # copies open connections to the other forwarder
  bind: 10.77.0.1:7946
  peers: [ 10.77.0.1:7946, 10.77.0.2:7946 ]
  tls: { certificate: forwarder-1.pem, key: forwarder-1.key, ca: ca.pem }
ha:
  addresses: [ 192.0.2.10 ]
  bgp: { local-as: 65001, neighbors: [ { address: 10.77.0.6, as: 65000 } ], bfd: 100ms }

listeners:
  - { name: https, bind: 192.0.2.10:443, protocol: tcp, forwarding: direct, pool: https }

pools:
  - name: https
    health-check: { type: http, port: 9900, path: /ready, interval: 1s }    # the proxies' admin API
    endpoints: [ 10.77.0.3:443, 10.77.0.4:443 ]
