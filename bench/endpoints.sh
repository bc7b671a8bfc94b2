#!/usr/bin/env bash
# Measures a node with many health-checked endpoints, on default settings: its resident memory, and the size and time of a scrape of /metrics.
#
#   bench/endpoints.sh [POOLS] [SCRAPES]    default: 20 pools of 250 endpoints, 12 scrapes 5 s apart
#
# It needs nginx, which listens on every endpoint. MILLRACE_PORT is the first of three ports on loopback; default 9790.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
require nginx curl
pools=${1:-20} scrapes=${2:-12} port=${MILLRACE_PORT:-9790}
work=$(mktemp -d)
trap 'clean_up "$work"' EXIT
metrics=http://127.0.0.1:$((port + 2))/metrics

# Prints a line in the format $1 for each endpoint of pool $2.
endpoints() {
  seq -f "${1/ADDRESS/127.1.$2.%g:$port}" 250
}

{
  echo "daemon off; pid $work/nginx.pid; worker_rlimit_nofile 16384; events { worker_connections 16384; }"
  echo "http { access_log off; server { return 200;"
  for ((pool = 0; pool < pools; pool++)); do endpoints 'listen ADDRESS;' "$pool"; done
  echo "} }"
} >"$work/nginx.conf"
{
  echo "admin: { bind: '127.0.0.1:$((port + 2))' }"
  echo "listeners: [ { name: web, bind: '127.0.0.1:$((port + 1))', protocol: http, pool: p0 } ]"
  echo "pools:"
  for ((pool = 0; pool < pools; pool++)); do
    printf '  - name: p%d\n    health-check: { type: http }\n    endpoints:\n' "$pool"
    endpoints '      - ADDRESS' "$pool"
  done
} >"$work/millrace.yaml"

MILLRACE_ARCHIVE=${MILLRACE_ARCHIVE:-now} "$home/bin/millrace" version
ulimit -n "$(ulimit -Hn)"
nginx -e stderr -c "$work/nginx.conf" 2>"$work/nginx.log" &
await_start 'the backend' $! "$work/nginx.log" test -s "$work/nginx.pid"
"$home/bin/millrace" run "$work/millrace.yaml" 2>"$work/log" &
node=$!
await_start Millrace "$node" "$work/log" curl -fs -o /dev/null "$metrics"

for ((scrape = 1; scrape <= scrapes; scrape++)); do
  sleep 5
  curl -fsS -o "$work/scrape" -w 'scrape of %{size_download} bytes in %{time_total} s; ' "$metrics"
  up=$(grep -c '^millrace_endpoint_health{.*} 1$' "$work/scrape") || true
  printf '%d endpoints up; ' "$up"
  awk '/^VmRSS/ { printf "%d MB resident\n", $2 / 1024 }' "/proc/$node/status"
done
((up > 0)) || fail "no endpoint passed its health check: $(tail -n 5 "$work/nginx.log" "$work/log")"
