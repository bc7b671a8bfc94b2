#!/usr/bin/env bash
# Measures what clients of the admin listener cost those of the data path: the latency of requests at a fixed rate, alone, beside a flood of
# questions, while weights change, the same beside 100 clients that wait for events and never read, beside 100 that take large answers slowly, and beside
# some that look for the busiest of 5,000 connections.
#
#   bench/admin.sh [ROUNDS] [SECONDS] [RATE]       default: 2 rounds of 3 s at 5,000 requests a second, some 130 s in all
#
# A round before these, which is not told, gives the JVM's compilers their work; those of the generator, which begins anew for each study, have little.
# Millrace has core 0 for itself; all else shares core 1. Needs nginx, wrk and curl.
# MILLRACE_PORT is the first of four ports on loopback; default 9790. It fails if a server does not start or a run has no successful request.
# MILLRACE_JAVA and MILLRACE_JVM_OPTS work as for bin/millrace. PRIORITIZE_TRAFFIC=false measures without node.prioritize-traffic.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
PATH=$PATH:/usr/sbin
require nginx wrk curl chrt taskset
choose_java
build_classpath "$home"
MILLRACE_ARCHIVE=${MILLRACE_ARCHIVE:-now} "$home/bin/millrace" version
rounds=${1:-2} seconds=${2:-3} rate=${3:-5000}
backend_port=${MILLRACE_PORT:-9790}
web_port=$((backend_port + 1)) admin_port=$((backend_port + 2))
admin=http://127.0.0.1:$admin_port
endpoint=/pools/backend/endpoints/127.0.0.1:$backend_port
warmup=3
work=$(mktemp -d)
chmod 755 "$work"
taskset -cp 1 $$ >/dev/null
trap 'clean_up "$work"' EXIT

generate() {
  "$java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "${jvm_options[@]}" -cp "$classpath" io.millrace.bench.load.LoadMain \
    --kind http1 --target "127.0.0.1:$web_port" "$@"
}

# Sends the load of the study $1 for $2 seconds, and leaves the generator's report in $work/report.
load() {
  generate --rate "$rate" --connections 64 --seconds "$2" --warmup "$warmup" >"$work/report" || fail "$1: the load generator failed"
  grep -q '^completed .*/s, [1-9][0-9,]* requests' "$work/report" || fail "$1: no request succeeded:"$'\n'"$(cat "$work/report")"
}

measure() {
  load "$1" "$seconds"
  printf '%-11s %s\n' "$1" "$(grep -m 1 p99 "$work/report")" | tee -a "$work/rounds"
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
  : >"$work/held"
  exec {held}> >(generate --hold --connections 5000 --seconds 60 >>"$work/held" 2>&1)
  await_start 'the client with 5,000 connections' $! "$work/held" grep -q 'are held' "$work/held"
  ! grep -q '^0 of' "$work/held" || fail "$1: $(cat "$work/held")"
  ask 'connections?by=bytes'
  measure "$1"
  kill "${asking[@]}"
  exec {held}>&-
}

# $2 is the number of clients.
events() {
  local readers=() reader operator changes
  for _ in $(seq "$2"); do
    exec {reader}<>"/dev/tcp/127.0.0.1/$admin_port"
    printf 'GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n' >&"$reader"
    readers+=("$reader")
  done
  # One connection for all changes: a process for each would take time of the core that the load has.
  exec {operator}<>"/dev/tcp/127.0.0.1/$admin_port"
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

sed -e "s|@WORK@|$work|g; s|@FILES@|$work|g; s|@BACKEND_WORKERS@|1|; s|@BACKEND@|$backend_port|g; s|@PRODUCTION_BACKEND@|$((backend_port + 3))|g" "$home/bench/peers/backend.conf" >"$work/backend.conf"
cat >"$work/millrace.yaml" <<YAML
node: { workers: 1, prioritize-traffic: ${PRIORITIZE_TRAFFIC:-true} }
admin: { bind: 127.0.0.1:$admin_port }
listeners: [ { name: web, bind: 127.0.0.1:$web_port, protocol: http, pool: backend } ]
pools:
  - { name: backend, zones: [ { name: z, endpoints: [ 127.0.0.1:$backend_port ] } ] }
  - { name: others, zones: [ { name: z, endpoints: [ $(printf '127.0.0.1:%d, ' {10001..10299}) 127.0.0.1:10300 ] } ] }
YAML
nginx -e stderr -c "$work/backend.conf" >"$work/backend.log" 2>&1 &
# nginx writes this file once it has bound its ports.
await_start 'the backend' $! "$work/backend.log" test -s "$work/backend.pid"
taskset -c 0 "$home/bin/millrace" run "$work/millrace.yaml" >"$work/millrace.log" 2>&1 &
await_start Millrace $! "$work/millrace.log" grep -qs 'admin on' "$work/millrace.log"

round() {
  measure alone
  flood flood
  events changes 0
  events events 100
  slow slow
  connections connections
}

load warm-up 5
round >/dev/null
rm "$work/rounds"
for ((told = 1; told <= rounds; told++)); do
  round
done
for study in alone flood changes events slow connections; do
  sed -n "s/,//g; s/^$study .* p99 \([0-9]*\) .*/\1/p" "$work/rounds" | sort -n |
    awk -v study="$study" '{ p99[NR] = $1 } END { printf "%-11s p99: median %d us, from %d to %d\n", study, p99[int(NR / 2) + 1], p99[1], p99[NR] }'
done
