# shellcheck shell=bash
#
# The functions that the scripts of the application tests share. See Application.java.
set -Eeuo pipefail
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR
trap 'end_children $$' EXIT

# Kills the processes that process $1 has started, and theirs.
end_children() {
    local child
    for child in $(pgrep -P "$1" || true); do
        kill -STOP "$child" 2>/dev/null || continue
        end_children "$child"
        kill -KILL "$child" || true
    done
}

# Repeats a command until it succeeds.
await() {
    local deadline=$((SECONDS + 180))
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || { echo "gave up waiting for: $*" >&2; return 1; }
        sleep 0.2
    done
}

fetch() {
    curl -sS --fail --compressed "$@"
}

status() {
    curl -sS -o /dev/null -w '%{http_code}\n' "$@"
}

reload_and_upgrade() {
    echo 'waiting for the reload and the upgrade' >&2
    await test -e upgraded
}

# Writes enough random bytes to keep a transfer of in_flight busy for over two minutes.
large_file() {
    head -c 40M /dev/urandom >"$1"
}

# Runs a command that transfers a large_file. The link is slow until the reload and the upgrade are over.
in_flight() {
    tc -batch - <<END
qdisc replace dev lo root handle 1: htb
class add dev lo parent 1: classid 1:1 htb rate 2mbit
filter add dev lo parent 1: u32 match ip dport $PORT 0xffff flowid 1:1
filter add dev lo parent 1: u32 match ip sport $PORT 0xffff flowid 1:1
END
    "$@" &
    await transfer_has_begun
    reload_and_upgrade
    kill -0 $!
    tc qdisc del dev lo root
    wait $!
}

transfer_has_begun() {
    (($(tc -s class show dev lo | awk '$1 == "Sent" { print $2 }') > 300000))
}

# Starts Apache on port 8080 with the modules $@, and the directives on standard input.
start_apache() {
    local module
    mkdir -p www
    echo home >www/index.html
    {
        for module in mpm_event authz_core dir "$@"; do
            echo "LoadModule ${module}_module /usr/lib/apache2/modules/mod_$module.so"
        done
        printf '%s\n' 'Listen 127.0.0.1:8080' 'ServerName localhost' 'DocumentRoot www' 'PidFile apache.pid' \
            'DefaultRuntimeDir .' 'ErrorLog apache.log'
        cat
    } >apache.conf
    apache2 -d "$PWD" -f apache.conf -DNO_DETACH &
    await fetch 127.0.0.1:8080
}
