#!/usr/bin/env bash
# Compares the CPU time of a request in this tree and in another, with RequestBenchmark.
#
#   bench/request.sh OTHER_TREE [WORKLOAD] [ROUNDS] [WARM_UP_SECONDS]     defaults: H2, 5, 20
#
# OTHER_TREE is a built checkout; name this one to see the noise. WORKLOAD is HTTP1, TLS or H2, also with VARIED_ before it.
# Both builds run at the same time on one core, so that they see the same changes in the machine's speed.
# Each round has new JVMs, because the JIT compiler's choices vary. MILLRACE_JAVA names the Java.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
# shellcheck source=bench/jvm.sh
source "$home/bench/jvm.sh"
other=${1:-} workload=${2:-H2} rounds=${3:-5} warm_up=${4:-20}
[[ -f $other/proxy/target/millrace-proxy.jar && $rounds:$warm_up =~ ^[1-9][0-9]*:[1-9][0-9]*$ ]] ||
  fail 'usage: bench/request.sh BUILT_TREE [WORKLOAD] [ROUNDS] [WARM_UP_SECONDS]'
require taskset
choose_java
build_classpath "$home"
work=$(mktemp -d)
trap 'clean_up "$work"' EXIT

# Runs the tree $1's own build of the benchmark, with the compiler options of bin/millrace.
measure() {
  exec "$java" "${jvm_options[@]}" -XX:+UseParallelGC -XX:FreqInlineSize=150 -XX:InlineSmallCode=1000 \
    -XX:LoopUnrollLimit=0 -XX:-RangeCheckElimination -Djmh.ignoreLock=true \
    -cp "$1/proxy/target/millrace-proxy.jar:$1/bench/target/classes:$classpath" org.openjdk.jmh.Main listener.RequestBenchmark -p "workload=$workload" -f 0 -foe true \
    -wi "$warm_up" -i 8
}

for ((round = 1; round <= rounds; round++)); do
  rm -f "$work"/*.log
  measure "$home" >"$work/this.log" 2>&1 &
  this_pid=$!
  measure "$other" >"$work/other.log" 2>&1 &
  other_pid=$!
  await_start 'the benchmark' "$this_pid" "$work/this.log" grep -qs "Warmup Iteration *$warm_up:" "$work"/{this,other}.log
  for pid in "$this_pid" "$other_pid"; do
    taskset -apc 0 "$pid" >/dev/null || fail "$(cat "$work"/*.log)"
  done
  { wait "$this_pid" && wait "$other_pid"; } || fail "$(cat "$work"/*.log)"
  awk -v ratios="$work/ratios" '
    $1 ~ /:cpuNanos$/ && $3 == "avgt" { cpu = $5 }
    $1 ~ /:requests$/ && $3 == "avgt" { nanos[n++] = cpu / $5 }
  END {
    printf "this tree %.0f ns, the other %.0f ns: %.3f\n", nanos[0], nanos[1], nanos[0] / nanos[1]
    print nanos[0] / nanos[1] >>ratios
  }' "$work"/{this,other}.log
done
print_median "$workload, CPU time of this tree over the other's" "$work/ratios"
