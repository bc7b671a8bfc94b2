# Three nodes on one machine that replicate sessions: this one, cluster-2.yaml and cluster-3.yaml. On separate machines,
# bind to reachable addresses and set tls, with a certificate for each node from a CA that signs nothing else.
node: { name: lb-1 }
cluster:
  bind: 127.0.0.1:7946
  peers: [ 127.0.0.1:7946, 127.0.0.1:7947, 127.0.0.1:7948 ]    # may include this node, so all nodes can use the same list
  # tls: { certificate: lb-1.pem, key: lb-1.key, ca: cluster-ca.pem }
listeners:
  - { name: web, bind: 127.0.0.1:8081, protocol: http, pool: shop }
pools:
  - name: shop
    overload: on
    zones:
      - { name: zone-a, endpoints: [ 127.0.0.1:9001, 127.0.0.1:9002 ] }
