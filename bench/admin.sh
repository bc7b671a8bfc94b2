#!/usr/bin/env bash
# Measures what clients of the admin listener cost those of the data path: the latency of requests at a fixed rate, alone, beside a flood of
# questions, while weights change, the same beside 100 clients that wait for events and never read, beside 100 that take large answers slowly, and beside
# some that look for the busiest of 5,000 connections.
#
#   bench/admin.sh [ROUNDS] [SECONDS] [RATE]       default: 2 rounds of 3 s at 5,000 requests a second, some 130 s in all
#
# A round before these, which is not told, gives the JVM's compilers their work; those of the generator, which begins anew for each study, have little.
# Millrace has core 0 for itself; all else shares core 1. Needs nginx, wrk and curl, and ports 9790 to 9793.
# MILLRACE_JAVA and MILLRACE_JVM_OPTS work as for bin/millrace. PRIORITIZE_TRAFFIC=false measures without node.prioritize-traffic.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
choose_java
build_classpath "$home"
MILLRACE_ARCHIVE=now "$home/bin/millrace" version
rounds=${1:-2} seconds=${2:-3} rate=${3:-5000}
admin=http://127.0.0.1:9792
endpoint=/pools/backend/endpoints/127.0.0.1:9790
warmup=3
work=$(mktemp -d)
chmod 755 "$work"
pids=()
taskset -cp 1 $$ >/dev/null
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT

generate() {
  "$java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "${jvm_options[@]}" -cp "$classpath" io.millrace.bench.load.LoadMain \
    --kind http1 --target 127.0.0.1:9791 "$@"
}

load() {
  generate --rate "$rate" --connections 64 --seconds "$1" --warmup "$warmup"
}

measure() {
  printf '%-11s %s\n' "$1" "$(load "$seconds" | grep -m 1 p99)"
}

# Those who ask have the lowest priority: the backend and the generator of the load that is measured are on their core.
ask() {
  chrt --idle 0 wrk -t 1 -c 16 -d "$((warmup + seconds + 60))" "$admin/$1" >/dev/null &
  asking+=($!)
}

flood() {
  local asking=()
  ask status
  ask metrics
  measure "$1"
  kill "${asking[@]}"
}

# Each client takes 20 KB a second.
slow() {
  for _ in {1..1000}; do
    printf 'url = "%s"\noutput = "/dev/null"\n' "$admin/metrics"
  done >"$work/slow"
  chrt --idle 0 curl -s -Z --parallel-immediate --parallel-max 100 --limit-rate 20k -K "$work/slow" 2>/dev/null &
  local readers=$!
  measure "$1"
  kill "$readers"
}

connections() {
  local asking=() held
  exec {held}> >(generate --hold --connections 5000 --seconds 60 >"$work/held")
  until grep -qs 'are held' "$work/held"; do sleep 0.2; done
  ask 'connections?by=bytes'
  measure "$1"
  kill "${asking[@]}"
  exec {held}>&-
}

# $2 is the number of clients.
events() {
  local readers=() reader operator changes
  for _ in $(seq "$2"); do
    exec {reader}<>/dev/tcp/127.0.0.1/9792
    printf 'GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n' >&"$reader"
    readers+=("$reader")
  done
  # One connection for all changes: a process for each would take time of the core that the load has.
  exec {operator}<>/dev/tcp/127.0.0.1/9792
  while :; do
    for weight in 1 2; do
      printf 'POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 13\r\n\r\n{"weight": %d}' \
        "$endpoint" "$weight" >&"$operator"
      read -r -u "$operator" _
      read -r -t 0.1 -N 65536 -u "$operator" _ || true
    done
  done &
  changes=$!
  chrt --idle --pid 0 "$changes"
  measure "$1"
  kill "$changes"
  exec {operator}>&-
  for reader in "${readers[@]}"; do
    exec {reader}>&-
  done
}

sed -e "s|@WORK@|$work|g; s|@FILES@|$work|g; s|@BACKEND@|9790|g; s|@PRODUCTION_BACKEND@|9793|g" "$home/bench/peers/backend.conf" >"$work/backend.conf"
cat >"$work/millrace.yaml" <<YAML
node: { workers: 1, prioritize-traffic: ${PRIORITIZE_TRAFFIC:-true} }
admin: { bind: 127.0.0.1:9792 }
listeners: [ { name: web, bind: 127.0.0.1:9791, protocol: http, pool: backend } ]
pools:
  - { name: backend, zones: [ { name: z, endpoints: [ 127.0.0.1:9790 ] } ] }
  - { name: others, zones: [ { name: z, endpoints: [ $(printf '127.0.0.1:%d, ' {10001..10299}) 127.0.0.1:10300 ] } ] }
YAML
nginx -c "$work/backend.conf" &
pids+=($!)
taskset -c 0 "$home/bin/millrace" run "$work/millrace.yaml" >"$work/millrace.log" 2>&1 &
pids+=($!)
until grep -qs 'admin on' "$work/millrace.log"; do sleep 0.2; done

round() {
  measure alone
  flood flood
  events changes 0
  events events 100
  slow slow
  connections connections
}

load 5 >/dev/null
round >/dev/null
for ((told = 1; told <= rounds; told++)); do
  round
done | tee "$work/rounds"
for study in alone flood changes events slow connections; do
  sed -n "s/,//g; s/^$study .* p99 \([0-9]*\) .*/\1/p" "$work/rounds" | sort -n |
    awk -v study="$study" '{ p99[NR] = $1 } END { printf "%-11s p99: median %d us, from %d to %d\n", study, p99[int(NR / 2) + 1], p99[1], p99[NR] }'
done
