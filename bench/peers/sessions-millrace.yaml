# One of three nodes that share their sessions. Backends take turns, so that a client that is not known hardly comes to its own one by chance.
node: { name: @NAME@, workers: 1, prioritize-traffic: true }
listeners:
  - { name: web, bind: "@HOST@:8080", protocol: http, pool: shop }
  - { name: game, bind: "@HOST@:5000", protocol: udp, pool: game, udp: { max-flows-per-source: 10000 } }
pools:
  - name: shop
    balance: round-robin
    affinity: { table: { on: { cookie: session }, size: 12000000 } }
    zones: [ { name: z, endpoints: [ @BACKENDS@ ] } ]
  - name: game
    balance: round-robin
    # Clients are silent until all have asked. Twelve times the usual idle time and size leave the rate at which new flows are told as it is.
    affinity: { table: { on: flow, idle: 6m, size: 12000000 } }
    zones: [ { name: z, endpoints: [ @BACKENDS@ ] } ]
cluster:
  bind: "@HOST@:7946"
  peers: [ @PEERS@ ]
  tls: { certificate: @NAME@.pem, key: @NAME@.key, ca: ca.pem }
