#!/usr/bin/env bash
# Measures how long Millrace takes to load 10,000 DNS services with 100,000 source blocks in 256 MB of heap: from the
# start of bin/millrace to the first DNS answer, and from SIGHUP to the first answer of the changed file.
#
#   bench/gtm-load.sh [ROUNDS] [BLOCKS_PER_POLICY] [POOLS]    default: 5 rounds, 5 blocks (1, 2, 5 or 10), 100 pools
#
# MILLRACE_DNS_PORT is the DNS port on loopback; default 9790. The pools have no health checks.
set -euo pipefail
# No default state directory: a node stores nothing in the home directory, and finds nothing from an earlier round.
export MILLRACE_STATE_DIR=
export LC_ALL=C MILLRACE_JVM_OPTS="-Xmx256m ${MILLRACE_JVM_OPTS:-}"

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
rounds=${1:-5} blocks=${2:-5} pools=${3:-100} port=${MILLRACE_DNS_PORT:-9790}
work=$(mktemp -d) pid=''
trap '[[ -z $pid ]] || kill "$pid" 2>/dev/null || true; wait; rm -rf "$work"' EXIT

# Writes the file with the TTL $1, by which an answer shows which file is active.
configure() {
  awk -v ttl="$1" -v port="$port" -v blocks="$blocks" -v pools="$pools" 'BEGIN {
    printf "gtm:\n  bind: 127.0.0.1:%d\n  ttl: %ds\n", port, ttl
    print "  domains: [ { name: gtm.test, name-servers: [ ns.example.com ] } ]\n  address-pools:"
    for (p = 0; p < pools; p++) printf "    - { name: p%d, addresses: [ 198.18.%d.%d, 198.19.%d.%d ] }\n", p, p / 256, p % 256, p / 256, p % 256
    print "  services:"
    for (s = 0; s < 10000; s++) {
      printf "    - name: s%d.gtm.test\n      policies:\n", s
      for (i = 0; i < 10; i++) {
        n = 2 * (10 * s + i)
        printf "%s%d.%d.%d.0/24", i % blocks ? ", " : "        - { from: [ ", 11 + n / 65536, n / 256 % 256, n % 256
        if (i % blocks == blocks - 1) printf " ], default: [ p%d ], backup: [ p%d ] }\n", (s + i) % pools, (s + i + 1) % pools
      }
      print "        - { default: [ p0 ], backup: [ p1 ] }"
    }
  }' >"$work/gtm.yaml"
}

# Prints the seconds from the time $2 until an answer has the TTL $1.
await() {
  until [[ $(dig @127.0.0.1 -p "$port" +tries=1 +time=1 +noall +answer s9999.gtm.test || true) =~ [[:space:]]$1[[:space:]]+IN ]]; do
    if ! kill -0 "$pid" 2>/dev/null || ((${EPOCHREALTIME%.*} - ${2%.*} > 120)); then
      cat "$work/log" >&2
      exit 1
    fi
    sleep 0.1
  done
  awk -v from="$2" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.2f", to - from }'
}

MILLRACE_ARCHIVE=${MILLRACE_ARCHIVE:-now} "$home/bin/millrace" version
for ((round = 1; round <= rounds; round++)); do
  configure 10
  began=$EPOCHREALTIME
  "$home/bin/millrace" run "$work/gtm.yaml" 2>"$work/log" &
  pid=$!
  start=$(await 10 "$began")
  configure 20
  began=$EPOCHREALTIME
  kill -HUP "$pid"
  reload=$(await 20 "$began")
  echo "round $round: start $start s, reload $reload s"
  kill "$pid"
  wait "$pid" || true
  pid=''
done
