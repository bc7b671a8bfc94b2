#!/usr/bin/env bash
# Installs the current peers into ~/.cache/millrace-ci, where bench/compare finds them: HAProxy and nginx (for HTTP/3) from
# Debian 13, and nginx, Traefik (for the Kubernetes study), etcd and kube-apiserver from conda-forge. Needs Debian 12 or later and micromamba, but not root.
#
# A peer that is already there is kept. Delete its directory to update it.
set -euo pipefail
cd "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."

if (($# > 0)); then
    echo 'usage: bench/install-peers.sh' >&2
    exit 2
fi
for program in apt-get micromamba; do
    command -v "$program" >/dev/null || { echo "install-peers: $program is not on the PATH" >&2; exit 1; }
done
source .ci/download

# Installs Debian 13's program $2 as $cache/$1/bin/$2. It runs with Debian 13's loader and libraries: the common ones and packages $3...
install_from_trixie() {
    local wrapper=$cache/$1/bin/$2
    [[ ! -x $wrapper ]] || return 0
    unpack_from_trixie "$1" "${@:2}" libc6 libcrypt1 libpcre2-8-0 libssl3t64 libzstd1 zlib1g
    mkdir -p "$cache/$1/bin"
    cat >"$wrapper" <<'END'
#!/bin/sh
usr=${0%/*}/../usr
for loader in "$usr"/lib/*/ld-linux*; do
    exec "$loader" --library-path "${loader%/*}" "$usr/sbin/${0##*/}" "$@"
done
END
    chmod +x "$wrapper"
}

install_from_trixie haproxy haproxy libgcc-s1 libjemalloc2 liblua5.4-0 libopentracing-c-wrapper0t64 libopentracing1 libstdc++6
install_from_trixie nginx-h3 nginx
for package in nginx traefik; do
    install_conda "$package"
done
install_conda etcd
install_conda kubernetes-server kube-apiserver

"$cache/haproxy/bin/haproxy" -v | sed -n 1p
"$cache/nginx-h3/bin/nginx" -v
"$cache/nginx/bin/nginx" -v
echo "Traefik $("$cache/traefik/bin/traefik" version | sed -n 's/^Version: *//p')"
