name: lose-n1
fail: [ { node: n1 } ]
duration: 1m
