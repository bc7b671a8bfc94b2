# Datagrams: DNS with answers that end their flow, beside the same over TCP, and syslog, which is never answered.
listeners:
  - name: dns
    bind: [ "0.0.0.0:53", "[::]:53" ]
    protocol: udp
    pool: resolvers
    udp:
      responses: 1                           # one answer to each question, and the flow has ended
      idle-timeout: 5s                       # for questions that are never answered
  - name: dns-over-tcp                       # a port of its own, though the number is the same
    bind: [ "0.0.0.0:53", "[::]:53" ]
    protocol: tcp
    pool: resolvers-over-tcp
  - name: syslog
    bind: 0.0.0.0:514
    protocol: udp
    pool: collectors
    udp:
      responses: none                        # nobody answers, so a sender who pauses holds no socket
      max-flows-per-source: 10

pools:
  - name: resolvers
    health-check:
      type: udp
      send: '\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x01'    # who serves the root?
      expect-prefix: '\x12\x34\x81'                                                   # an answer to that
    zones:
      - { name: zone-a, endpoints: [ 10.0.0.1:53, 10.0.0.2:53 ] }
      - { name: zone-b, role: backup, endpoints: [ 10.1.0.1:53 ] }
  - name: resolvers-over-tcp
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:53, 10.0.0.2:53 ] } ]
  - name: collectors
    balance: maglev                          # by the sender's address, so that its lines stay together
    hash: { on: source, bounded-load: off }  # through all pauses, and on all nodes
    health-check: { type: tcp, port: 601 }   # silence says nothing of a collector; its other door does
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:514, 10.0.0.4:514 ] } ]
