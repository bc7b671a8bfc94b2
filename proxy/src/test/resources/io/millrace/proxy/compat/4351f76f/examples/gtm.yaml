# DNS failover between two regions. docs/recovery/GTM.md explains each step.
#
#   millrace run examples/gtm.yaml
#   dig @127.0.0.1 -p 5300 +short www.gtm.example.com
#   dig @127.0.0.1 -p 5300 +short www.gtm.example.com +subnet=203.0.113.0/24
#   millrace ctl explain www.gtm.example.com --from 203.0.113.7
#
# Replace the addresses with your own. These are reserved for documentation and fail their checks, so the default pools
# are answered as a last resort.
admin: {}

x-check: &check { type: https, port: 443, host: www.example.com, path: /healthz, interval: 1s }

gtm:
  bind: "127.0.0.1:5300"                 # ":53" in production
  ttl: 10s
  domains:
    - { name: gtm.example.com, name-servers: [ ns1.example.com, ns2.example.com ] }
  address-pools:
    - name: singapore
      health-check: *check
      addresses: [ 192.0.2.1, { address: 192.0.2.2, weight: 3 } ]
      answer: weighted
    - name: hangzhou
      health-check: *check
      addresses: [ 198.51.100.1, 198.51.100.2 ]
  services:
    - name: www.gtm.example.com          # www.example.com is a CNAME to this name
      policies:
        - { name: china, from: [ 203.0.113.0/24 ], default: [ hangzhou ], backup: [ singapore ] }
        - { default: [ singapore ], backup: [ hangzhou ] }
