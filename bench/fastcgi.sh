#!/usr/bin/env bash
# Compares Millrace with nginx in front of one php-fpm, in requests per CPU second of the proxy.
#
#   bench/fastcgi.sh [SECONDS] [ROUNDS] [WARM_UP]    default: 5 rounds of 5 s for each case, after 3 rounds of warm-up
#
# Each proxy has one worker and no access log, and gets 32 connections from wrk. nginx has the usual try_files rules.
# Both run at the same time on one core, so that a change in the machine's speed affects both. The rest runs on another.
# It needs nginx, php-fpm and wrk, and runs in a network namespace of its own. NGINX_PROGRAM names another nginx.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
fpm=$(compgen -G '/usr/sbin/php-fpm*' | head -1 || true)
require "${NGINX_PROGRAM:=nginx}" "${fpm:-php-fpm}" wrk curl ip unshare taskset
[[ ${1:-} == --in-namespace ]] || exec unshare --map-root-user --net "$0" --in-namespace "$@"
seconds=${2:-5} rounds=${3:-5} warm_up=${4:-3}
cores=$(awk '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)
taskset -pc "${cores##*[-,]}" $$ >/dev/null
on_proxy_core=(taskset -c "${cores%%[-,]*}")
ip link set lo up
work=$(mktemp -d)
trap 'clean_up "$work"' EXIT
cd "$work"

mkdir -p www/blog
echo '<?php echo str_repeat("x", 1000);' >www/index.php
# shellcheck disable=SC2016 # PHP's variable
echo '<?php for ($i = 0; $i < 1000; $i++) echo str_repeat("x", 100);' >www/large.php
echo '<?php echo strlen(file_get_contents("php://input"));' >www/post.php
head -c 10000 /dev/zero >www/a.css
touch -d yesterday www/*
echo 'wrk.method = "POST"; wrk.body = string.rep("x", 4000)' >post.lua
cat >paths.lua <<'EOF'
n = 0
init = function(arguments) path = arguments[1] end
request = function() n = n + 1; return wrk.format(nil, (path:gsub("N", n))) end
EOF

printf '[global]\nerror_log = /dev/null\n' >fpm.conf
printf '[%s]\nlisten = %s\npm = static\npm.max_children = 4\n' unix "$work/fpm.sock" tcp 127.0.0.1:9000 >>fpm.conf

cat >millrace.yaml <<EOF
node: { workers: 1, state-dir: off }
listeners:
  - { name: unix, bind: "127.0.0.1:8080", protocol: http, access-log: off, fastcgi: www, pool: unix }
  - { name: tcp, bind: "127.0.0.1:8081", protocol: http, access-log: off, fastcgi: www, pool: tcp }
pools:
  - { name: unix, endpoints: [ "unix:$work/fpm.sock" ] }
  - { name: tcp, endpoints: [ "127.0.0.1:9000" ] }
EOF

nginx_server() {
  cat <<EOF
server {
  listen 127.0.0.1:$1;
  location / { try_files \$uri \$uri/ /index.php?\$args; }
  location ~ \.php\$ { try_files \$uri =404; fastcgi_pass $2; }
  location ~ \.php/ { fastcgi_split_path_info ^(.+?\.php)(/.*)\$; try_files \$fastcgi_script_name =404; fastcgi_pass $2; }
}
EOF
}
cat >nginx.conf <<EOF
daemon off; user root root; master_process off; pid nginx.pid;
events {}
http {
  access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000; root $work/www;
  $(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
  include /etc/nginx/fastcgi.conf;
  $(nginx_server 8180 "unix:$work/fpm.sock")
  $(nginx_server 8181 127.0.0.1:9000)
}
EOF

"$fpm" -F -R -y fpm.conf &
"${on_proxy_core[@]}" "$NGINX_PROGRAM" -p "$work" -e stderr -c "$work/nginx.conf" &
nginx=$!
"${on_proxy_core[@]}" "$home/bin/millrace" run millrace.yaml 2>millrace.log &
millrace=$!
for port in 8080 8180; do
  curl -fs -o /dev/null --retry 15 --retry-delay 1 --retry-all-errors "127.0.0.1:$port/index.php"
done

# Arguments: the proxy's process, its port, the path, and options of wrk. The CPU time is that of all threads.
rate() {
  local before output
  before=$(awk '{ print $14 + $15 }' "/proc/$1/stat")
  output=$(wrk -t1 -c32 "-d${seconds}s" "${@:4}" "http://127.0.0.1:$2$3" -- "$3")
  if grep -E 'Non-2xx|Socket errors' <<<"$output" >&2; then return 1; fi
  awk -v before="$before" -v hertz="$(getconf CLK_TCK)" -v requests="$(awk '/requests in/ { print $1 }' <<<"$output")" \
    '{ printf "%d\n", requests * hertz / ($14 + $15 - before) }' "/proc/$1/stat"
}

# A name, the port on Millrace, and the further arguments of rate. N is a new number in each request.
cases=(
  '1kB 8080 /index.php'
  '1kB-over-TCP 8081 /index.php'
  '100kB 8080 /large.php'
  'POST-4kB 8080 /post.php -s post.lua'
  'front-controller 8080 /blog/caf%C3%A9-N.html -s paths.lua'
  'PATH_INFO 8080 /index.php/posts/N -s paths.lua'
  'missing-image 8080 /blog/N.jpg -s paths.lua'
  'file-10kB 8080 /a.css'
)
for ((round = -warm_up; round < rounds; round++)); do
  for each in "${cases[@]}"; do
    read -ra words <<<"$each"
    # The warm-up is for the JIT compiler, which needs the core.
    if ((round < 0)); then
      rate "$millrace" "${words[@]:1}" >/dev/null
      continue
    fi
    rate "$nginx" $((words[1] + 100)) "${words[@]:2}" >theirs &
    ours=$(rate "$millrace" "${words[@]:1}")
    wait $!
    echo "${words[0]}: Millrace $ours, nginx $(<theirs)"
    awk -v ours="$ours" '{ print ours / $1 }' theirs >>"${words[0]}.ratios"
  done
done
for each in "${cases[@]}"; do
  print_median "${each%% *}" "${each%% *}.ratios"
done
