# Three nodes on one machine that share their sessions: this one, cluster-2.yaml and cluster-3.yaml. On machines of their own they bind
# to addresses that the others reach, and then need tls: a certificate for each node by an authority that signs nothing else.
node: { name: lb-1 }
cluster:
  bind: 127.0.0.1:7946
  peers: [ 127.0.0.1:7946, 127.0.0.1:7947, 127.0.0.1:7948 ]    # its own address does no harm: the list may be the same on all nodes
  # tls: { certificate: lb-1.pem, key: lb-1.key, ca: cluster-ca.pem }
listeners:
  - { name: web, bind: 127.0.0.1:8081, protocol: http, pool: shop }
pools:
  - name: shop
    zones:
      - { name: zone-a, endpoints: [ 127.0.0.1:9001, 127.0.0.1:9002 ] }
