#!/usr/bin/env bash
# Measures DNS answers per CPU second of Millrace and gdnsd with dnsperf, in alternating rounds.
#
#   bench/dns.sh [ROUNDS] [SECONDS] [RATE]      default: 7 rounds of 5 s, as many queries a second as dnsperf can send
#
# MILLRACE_DNS_WARMUP   seconds of load before the first round; default 20
# MILLRACE_DNS_PROGRAM  a built bin/millrace; default: build and run this tree's
# MILLRACE_DNS_PORT     the first of three ports on loopback; default 9790
#
# The servers have core 0. dnsperf and the target of the health checks share core 1.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
rounds=${1:-7} seconds=${2:-5} rate=${3:-}
check_port=${MILLRACE_DNS_PORT:-9790}
declare -A port=([gdnsd]=$((check_port + 1)) [millrace]=$((check_port + 2))) pid=() efficiency=()
services=100 blocks=100

for each in dnsperf gdnsd dig nginx taskset; do
  command -v "$each" >/dev/null || fail "$each is missing (try: apt-get install dnsperf gdnsd bind9-dnsutils nginx-light)"
done
if [[ -z ${MILLRACE_DNS_PROGRAM:-} ]]; then
  mvn -B -q -Dstyle.color=never -f "$home/pom.xml" -pl proxy -am -DskipTests -Dpackages.skip package </dev/null >&2
fi
work=$(mktemp -d)
trap 'kill "${pid[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT

# Both servers get the same services. Each sends 100 source blocks to the east and all others to the west, with the
# other side as backup. A side has two addresses with TCP health checks.
mapfile -t sources < <(for ((i = 0; i < blocks; i++)); do echo "198.18.$((2 * i)).0/24"; done)
mapfile -t names < <(seq -f 's%g' "$services")

configure_millrace() {
  local name
  cat <<EOF
gtm:
  bind: 127.0.0.1:${port[millrace]}
  ttl: 30s
  rate-limit: { rate: 1000000/s, exempt: [] }     # does its work, but limits nothing
  domains: [ { name: gtm.test, name-servers: [ ns1.example.com ] } ]
  address-pools:
    - { name: east, addresses: [ 127.0.1.1, 127.0.1.2 ], health-check: { type: tcp, port: $check_port, interval: 2s } }
    - { name: west, addresses: [ 127.0.1.3, 127.0.1.4 ], health-check: { type: tcp, port: $check_port, interval: 2s } }
  services:
EOF
  for name in "${names[@]}"; do
    cat <<EOF
    - name: $name.gtm.test
      policies:
        - { from: [ $(IFS=,; echo "${sources[*]}") ], default: [ east ], backup: [ west ] }
        - { default: [ west ], backup: [ east ] }
EOF
  done
}

configure_gdnsd() {
  cat <<EOF
options => {
  listen => 127.0.0.1:${port[gdnsd]}, udp_threads => 1, tcp_threads => 1, udp_rcvbuf => 1048576
  run_dir => $work/run, state_dir => $work/state
}
service_types => { tcp => { plugin => tcp_connect, port => $check_port, interval => 2, timeout => 1 } }
plugins => { geoip => {
  maps => { sides => { datacenters => [ west, east ], nets => { $(printf '%s => [ east, west ], ' "${sources[@]}") } } }
  resources => {
EOF
  printf '    %s => { map => sides, service_types => tcp,
      dcmap => { east => [ 127.0.1.1, 127.0.1.2 ], west => [ 127.0.1.3, 127.0.1.4 ] } }\n' "${names[@]}"
  echo '} } }'
}

gdnsd_zone() {
  local name
  echo '@ SOA ns1.example.com. hostmaster 1 7200 1800 1209600 30'
  echo '@ NS ns1.example.com.'
  for name in "${names[@]}"; do
    echo "$name 30 DYNA geoip!$name"
  done
}

# Starts the command $3... as $1 on core $2.
start() {
  taskset -c "$2" "${@:3}" </dev/null >"$work/$1.log" 2>&1 &
  pid[$1]=$!
}

# Waits until the server $1 sends the load's client subnet to the east.
await_answer() {
  local attempt answer
  for ((attempt = 0; attempt < 300; attempt++)); do
    kill -0 "${pid[$1]}" 2>/dev/null || break
    answer=$(dig -r @127.0.0.1 -p "${port[$1]}" +short +tries=1 +time=1 +subnet=198.18.42.0/24 s1.gtm.test | sort | xargs) || true
    [[ $answer != '127.0.1.1 127.0.1.2' ]] || return 0
    sleep 0.2
  done
  fail "$1 does not answer as expected: $(cat "$work/$1.log")"
}

cpu_ticks() {
  sed 's/.*) //' "/proc/${pid[$1]}/stat" | awk '{ print $12 + $13 }'
}

# Loads the server $1 for $2 seconds. Prints answers per CPU second, answers per second, mean latency and lost queries.
measure() {
  local before
  before=$(cpu_ticks "$1")
  taskset -c 1 dnsperf -s 127.0.0.1 -p "${port[$1]}" -d "$work/queries" -l "$2" -t 1 -c 16 ${rate:+-Q "$rate"} \
    -E 8:00011800c6122a >"$work/dnsperf.log" 2>&1 || fail "dnsperf failed: $(cat "$work/dnsperf.log")"
  awk -v ticks=$(($(cpu_ticks "$1") - before)) -v hertz="$(getconf CLK_TCK)" '
    /Response codes: +NOERROR/ { answers = $4 }
    /Queries lost:/ { lost = $3 }
    /Queries per second:/ { rate = $4 }
    /Average Latency/ && !latency { latency = $4 }
    END { if (!answers || !ticks) exit 1; printf "%d %d %d %d\n", answers * hertz / ticks, rate, latency * 1e6, lost }
  ' "$work/dnsperf.log" || fail "$1 gave no answers: $(cat "$work/dnsperf.log")"
}

mkdir -p "$work/gdnsd/zones"
configure_millrace >"$work/millrace.yaml"
configure_gdnsd >"$work/gdnsd/config"
gdnsd_zone >"$work/gdnsd/zones/gtm.test"
printf '%s.gtm.test A\n' "${names[@]}" >"$work/queries"
cat >"$work/nginx.conf" <<EOF
daemon off; master_process off; pid $work/nginx.pid; events {}
http {
  access_log off; $(printf "%s_temp_path $work; " client_body proxy fastcgi uwsgi scgi)
  server { $(printf "listen 127.0.1.%s:$check_port; " 1 2 3 4) }
}
EOF

start nginx 1 nginx -e stderr -c "$work/nginx.conf"
start millrace 0 "${MILLRACE_DNS_PROGRAM:-$home/bin/millrace}" run "$work/millrace.yaml"
await_answer millrace
kill -0 "${pid[nginx]}" 2>/dev/null || fail "nginx did not start: $(cat "$work/nginx.log")"
start gdnsd 0 gdnsd -c "$work/gdnsd" start
await_answer gdnsd

echo "warming up"
measure millrace "${MILLRACE_DNS_WARMUP:-20}" >/dev/null
format='%-6s %-9s %15s %10s %11s %5s\n'
# shellcheck disable=SC2059
printf "$format" round server answers/CPU-s answers/s latency/us lost
for ((round = 1; round <= rounds; round++)); do
  order=(gdnsd millrace)
  ((round % 2)) || order=(millrace gdnsd)
  for server in "${order[@]}"; do
    result=$(measure "$server" "$seconds")
    efficiency[$server]=${result%% *}
    # shellcheck disable=SC2059,SC2086
    printf "$format" "$round" "$server" $result
  done
  echo "${efficiency[millrace]} ${efficiency[gdnsd]}" | awk '{ print $1 / $2 }' >>"$work/ratios"
done
print_median 'Millrace / gdnsd' "$work/ratios"
