name: lose-east
fail:
  - { zone: east }
  - { pool: batch, zone: old }
  - { pool: batch, endpoint: "192.0.2.32:80" }
  - { address-pool: drilled }
  - { link: line-1 }
depth: state
duration: 3s
abort: { error-rate: 2.5%, window: 20s }
expect:
  detected-within: 10s
  traffic-moved-within: 15s
  traffic-returned-within: 2m
  failed-requests: 25
