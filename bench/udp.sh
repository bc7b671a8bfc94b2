#!/usr/bin/env bash
# Measures how many datagrams Millrace and nginx (its stream module) pass on with a second of processor time, in turns.
#
#   bench/udp.sh [ROUNDS] [SECONDS] [CLIENTS] [FLOWS]      default: 3 rounds of 4 s, 64 clients, lasting
#
# FLOWS: lasting, where each client keeps its port; or fresh, where each question comes from a new one and both proxies end its flow with the
# answer, as for DNS.
#
# MILLRACE_UDP_WARMUP: seconds of load before, 14; more where the machine is busy.
#
# The proxies have core 0, the clients and the backend share core 1. Datagrams of 64 and of 1,200 bytes are echoed. It uses ports 9780 to 9782.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
PATH=$PATH:/usr/sbin
require nginx pgrep taskset
choose_java
[[ -n ${MILLRACE_UDP_CLASSPATH:-} ]] || build_classpath "$home"
classpath=${MILLRACE_UDP_CLASSPATH:-$classpath}
rounds=${1:-3} seconds=${2:-4} clients=${3:-64} flows=${4:-lasting}
case $flows in
  lasting) responses=0 nginx_responses= ;;
  fresh) responses=1 nginx_responses='proxy_responses 1;' ;;
  *) echo "udp.sh: flows: $flows (expected: lasting or fresh)" >&2; exit 2 ;;
esac
work=$(mktemp -d)
chmod 755 "$work"
trap 'clean_up "$work"' EXIT

fill() {
  sed -e "s|@WORK@|$work|g; s|@BACKEND@|9780|g; s|@UDP@|$2|g; s|@RESPONSES@|$responses|g; s|@NGINX_RESPONSES@|$nginx_responses|g" \
    "$home/bench/peers/$1" >"$work/$1"
}

# Sends load through the proxy $1, and prints the result after the label $2. The other arguments are those of UdpLoad.
load() {
  local result
  result=$(taskset -c 1 "$java" -Xmx64m -XX:+UseSerialGC -cp "$classpath" io.millrace.bench.udp.UdpLoad "${@:3}" "$flows") ||
    fail "$1: the load generator failed"
  kill -0 "$backend" 2>/dev/null || fail "the backend is not running: $(cat "$work/backend.log")"
  [[ $result == [1-9]* ]] || fail "$1: no datagram was answered: $result"
  printf '%s%-9s %s\n' "$2" "$1:" "$result"
}

fill udp-nginx.conf 9781
fill udp-millrace.yaml 9782
taskset -c 1 "$java" -Xmx64m -XX:+UseSerialGC -cp "$classpath" io.millrace.bench.udp.UdpEcho 9780 >"$work/backend.log" 2>&1 &
backend=$!
taskset -c 0 nginx -e stderr -c "$work/udp-nginx.conf" >"$work/nginx.log" 2>&1 &
nginx=$!
taskset -c 0 "$java" -Xmx256m -XX:+UseSerialGC "${jvm_options[@]}" -cp "$classpath" io.millrace.proxy.cli.Main run \
  "$work/udp-millrace.yaml" >"$work/millrace.log" 2>&1 &
millrace=$!
await_start nginx "$nginx" "$work/nginx.log" pgrep -P "$nginx" >/dev/null
await_start Millrace "$millrace" "$work/millrace.log" grep -qs 'listener udp' "$work/millrace.log"
worker=$(pgrep -o -P "$nginx")

echo "warming up"
load millrace '' 9782 "$millrace" "$clients" 64 0 "${MILLRACE_UDP_WARMUP:-14}" >/dev/null
for bytes in 64 1200; do
  for ((round = 1; round <= rounds; round++)); do
    load nginx "$bytes bytes, round $round, " 9781 "$worker" "$clients" "$bytes" 1 "$seconds"
    load millrace "$bytes bytes, round $round, " 9782 "$millrace" "$clients" "$bytes" 1 "$seconds"
  done
done
