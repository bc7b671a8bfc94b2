# A node of the forwarding studies. Words between @ are filled in by the harness.
node: { name: lb-@HOST@, workers: 1 }
admin: {}
@IF_CLUSTER@cluster:
@IF_CLUSTER@  bind: @ADDRESS@:7946
@IF_CLUSTER@  peers: [ @ADDRESS@:7946, @PEER@:7946 ]
@IF_CLUSTER@  tls: { certificate: @FILE@.pem, key: @FILE@.key, ca: @FILE@.ca }
listeners:
  - { name: bench, bind: "@VIP@:7000", protocol: tcp, forwarding: @MODE@, pool: bench }
pools:
  - { name: bench, @POOL@ }
