# Who may connect, by address: the smallest block that a client is in decides, and with allow nobody else may.
listeners:
  - name: office
    bind: 0.0.0.0:8080
    protocol: http
    access:
      allow: [ 10.0.0.0/8, "2001:db8::/32" ]
      deny: [ 10.66.0.0/16 ]                 # the guests' network within it
    pool: intranet

  - name: web
    bind: [ "0.0.0.0:80", "[::]:80" ]
    protocol: http
    proxy-protocol: { from: [ 10.1.0.0/24 ] }
    access:
      deny: [ 203.0.113.0/24 ]               # by the client's own address, as the balancer in front tells it
      allow: [ 203.0.113.7, 0.0.0.0/0, "::/0" ]   # one of them may, and everybody else
    pool: intranet

pools:
  - name: intranet
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080 ] } ]
