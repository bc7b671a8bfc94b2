#!/usr/bin/env bash
# Measures a cluster of three nodes, each a process on a host of its own (a network namespace), and prints tables.
#
#   bench/cluster.sh                        everything
#   bench/cluster.sh detection join         a part of it: detection, delay, traffic, join, takeover
#
# Needs root, ip and nft. MILLRACE_JAVA names a java command or a JDK folder to use instead of the one in PATH.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
choose_java
build_classpath "$home"
exec "$java" -Dmillrace.home="$home" -cp "$classpath" io.millrace.bench.cluster.ClusterFigures "$@"
