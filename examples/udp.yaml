# UDP: DNS, where a response ends the flow; DNS over TCP; and syslog, which has no responses.
listeners:
  - name: dns
    bind: [ "0.0.0.0:53", "[::]:53" ]
    protocol: udp
    pool: resolvers
    udp:
      responses: 1                           # the flow ends after one response per query
      idle-timeout: 5s                       # for queries that get no response
  - name: dns-over-tcp                       # TCP and UDP can use the same port number
    bind: [ "0.0.0.0:53", "[::]:53" ]
    protocol: tcp
    pool: resolvers-over-tcp
  - name: syslog
    bind: 0.0.0.0:514
    protocol: udp
    pool: collectors
    udp:
      responses: none                        # no responses, so an idle sender holds no socket
      max-flows-per-source: 10

pools:
  - name: resolvers
    health-check:
      type: udp
      send: '\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x01'    # NS query for the root zone
      expect-prefix: '\x12\x34\x81'                                                   # a response to that query
    zones:
      - { name: zone-a, endpoints: [ 10.0.0.1:53, 10.0.0.2:53 ] }
      - { name: zone-b, role: backup, endpoints: [ 10.1.0.1:53 ] }
  - name: resolvers-over-tcp
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:53, 10.0.0.2:53 ] } ]
  - name: collectors
    balance: maglev                          # hash the sender's address, so that its lines stay together
    hash: { on: source }                     # stable across pauses and on all nodes
    health-check: { type: tcp, port: 601 }   # syslog over UDP never responds, so check its TCP port
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:514, 10.0.0.4:514 ] } ]
