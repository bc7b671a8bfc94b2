#!/usr/bin/env bash
# Measures what a cached token and a cluster rate limit cost: requests per CPU second of a route with both, beside a
# plain route of the same node, in alternating rounds. Both get the same request.
#
#   bench/api.sh [ROUNDS] [SECONDS]      default: 10 rounds of 3 s
#
# MILLRACE_API_PROGRAM  a built bin/millrace; default: build and run this tree's
# MILLRACE_API_PORT     the first of five ports on loopback; default 9800
#
# The node has core 0. wrk, the backend and the cluster's second node share core 1.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
rounds=${1:-10} seconds=${2:-3} port=${MILLRACE_API_PORT:-9800}
declare -A efficiency=()

require wrk nginx openssl basenc curl taskset
if [[ -z ${MILLRACE_API_PROGRAM:-} ]]; then
  mvn -B -q -Dstyle.color=never -f "$home/pom.xml" -pl proxy -am -DskipTests -Dpackages.skip package </dev/null >&2
fi
work=$(mktemp -d)
trap 'clean_up "$work"' EXIT

encode() {
  basenc --base64url -w0 | tr -d =
}

openssl genrsa -out "$work/private.pem" 2048 2>/dev/null
openssl rsa -in "$work/private.pem" -pubout -out "$work/public.pem" 2>/dev/null
token=$(printf '{"alg":"RS256"}' | encode).$(printf '{"iss":"bench","aud":"api","sub":"%s","exp":%d}' \
  "$(openssl rand -hex 18)" $(($(date +%s) + 86400)) | encode)
token=$token.$(printf %s "$token" | openssl dgst -sha256 -sign "$work/private.pem" | encode)

cat >"$work/nginx.conf" <<END
daemon off; master_process off; pid $work/nginx.pid; events {}
http {
  access_log off; keepalive_requests 1000000000; $(printf "%s_temp_path $work; " client_body proxy fastcgi uwsgi scgi)
  server { listen 127.0.0.1:$((port + 4)); return 200 ok; }
}
END
taskset -c 1 nginx -e stderr -c "$work/nginx.conf" </dev/null &

for node in 1 0; do
  cat >"$work/$node.yaml" <<END
node: { name: lb-$node, workers: 1 }
cluster: { bind: "127.0.0.1:$((port + 2 + node))", peers: [ "127.0.0.1:$((port + 2))", "127.0.0.1:$((port + 3))" ] }
listeners:
  - name: api
    bind: 127.0.0.1:$((port + node))
    protocol: http
    routes:
      - { match: { path: /plain }, pool: api }
      - match: { path: /guarded }
        pool: api
        auth: { jwt: { issuer: bench, audience: api, keys: public.pem } }
        rate-limit: { by: { claim: sub }, rate: 10000000/s, scope: cluster }     # never reached
pools:
  - { name: api, endpoints: [ "127.0.0.1:$((port + 4))" ] }
END
  taskset -c "$node" "${MILLRACE_API_PROGRAM:-$home/bin/millrace}" run "$work/$node.yaml" </dev/null >"$work/$node.log" 2>&1 &
  pid=$!
  await_start "node $node" "$pid" "$work/$node.log" \
    curl -q -fs --noproxy '*' -o /dev/null -H "Authorization: Bearer $token" "http://127.0.0.1:$((port + node))/guarded"
done

cpu_ticks() {
  sed 's/.*) //' "/proc/$pid/stat" | awk '{ print $12 + $13 }'
}

# Loads the route $1 for $2 seconds, and prints the requests per CPU second.
measure() {
  local before
  before=$(cpu_ticks)
  taskset -c 1 wrk -t1 -c64 -d"$2" -H "Authorization: Bearer $token" "http://127.0.0.1:$port/$1" >"$work/wrk.log"
  ! grep -q 'Non-2xx\|Socket errors' "$work/wrk.log" || fail "requests failed: $(cat "$work/wrk.log")"
  awk -v ticks=$(($(cpu_ticks) - before)) -v hertz="$(getconf CLK_TCK)" \
    '/requests in/ { printf "%d\n", $1 * hertz / ticks }' "$work/wrk.log"
}

echo "warming up"
for route in plain guarded plain guarded; do
  measure "$route" 8 >/dev/null
done
for ((round = 1; round <= rounds; round++)); do
  order=(plain guarded)
  ((round % 2)) || order=(guarded plain)
  for route in "${order[@]}"; do
    efficiency[$route]=$(measure "$route" "$seconds")
  done
  echo "round $round: plain ${efficiency[plain]}, guarded ${efficiency[guarded]} requests per CPU second"
  echo "${efficiency[guarded]} ${efficiency[plain]}" | awk '{ print $1 / $2 }' >>"$work/ratios"
done
print_median 'guarded / plain' "$work/ratios"
