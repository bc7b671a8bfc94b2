#!/usr/bin/env bash
# Measures a node with 1 GiB, as in the Helm chart, that follows a scripted Kubernetes API server through an endless rolling deployment.
#
#   bench/discovery.sh [SECONDS] [ENDPOINTS] [CHANGES]    default: 600 s, 5,000 endpoints, 50 changes a second
#
# A change adds, terminates or removes one pod. The node checks every endpoint over HTTP, serves 100 requests a second, and is scraped
# every 15 s. Each minute, a row gives its CPU time, its pauses, its resident memory and its metric series.
# The cost for each change is the CPU time above that of 30 s without changes. The delay lasts until the admin API shows a new endpoint.
# That is an upper bound, because the admin API limits its own CPU time. MILLRACE_JVM_OPTS replaces the memory limit.
#
# It needs nginx, which stands for all pods, and runs in a network namespace of its own.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
require nginx ip unshare
choose_java
build_classpath "$home"
if [[ ${1:-} != --in-namespace ]]; then
  MILLRACE_ARCHIVE=${MILLRACE_ARCHIVE:-now} "$home/bin/millrace" version
  MILLRACE_BENCH_CLASSPATH=$classpath exec unshare --map-root-user --net "$0" --in-namespace "$@"
fi
shift
ip link set lo up
work=$(mktemp -d)
trap 'clean_up "$work"' EXIT

cat >"$work/nginx.conf" <<EOF
daemon off; master_process off; user root; pid $work/nginx.pid; events { worker_connections 16384; }
http {
  access_log off; server { listen 8000 backlog=4096; return 200; }
  client_body_temp_path $work; proxy_temp_path $work; fastcgi_temp_path $work; uwsgi_temp_path $work; scgi_temp_path $work;
}
EOF
cat >"$work/millrace.yaml" <<EOF
node: { state-dir: state }
admin: { bind: "127.0.0.1:9900" }
listeners: [ { name: web, bind: "127.0.0.1:8080", protocol: http, pool: shop } ]
pools:
  - name: shop
    discovery: { kubernetes: { server: "http://127.0.0.1:8001", namespace: prod, service: shop } }
    health-check: { type: http }
EOF

ulimit -n "$(ulimit -Hn)"
nginx -e stderr -c "$work/nginx.conf" 2>"$work/nginx.log" &
await_start 'the backend' $! "$work/nginx.log" test -s "$work/nginx.pid"
MILLRACE_JVM_OPTS="${MILLRACE_JVM_OPTS--XX:MaxRAM=1g} -Xlog:safepoint:file=$work/pauses:uptime:filecount=0" \
  "$home/bin/millrace" run "$work/millrace.yaml" 2>"$work/log" &
"$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dsun.net.httpserver.nodelay=true -cp "$classpath" \
  io.millrace.bench.discovery.DiscoveryBench $! "${1:-600}" "${2:-5000}" "${3:-50}" "$work/pauses" || fail "$(tail -n 5 "$work/log")"
echo "the node has logged $(wc -l <"$work/log") lines, $(grep -c -E ' (WARN|ERROR) ' "$work/log" || true) of them warnings or errors"
