#!/usr/bin/env bash
# What the scripts of this folder share; they source it.

# No default state directory: a node stores nothing in the home directory, and finds nothing from an earlier round.
export MILLRACE_STATE_DIR=

# Sets `java`, a command: MILLRACE_JAVA names it or its JDK folder, else it is the one in PATH. Sets `jvm_options`, those with which
# Netty works as it does in bin/millrace.
choose_java() {
  java=${MILLRACE_JAVA:-java}
  [[ ! -d $java ]] || java=$java/bin/java
  # shellcheck disable=SC2034 # The callers use it.
  jvm_options=(
    -Dio.netty.leakDetection.level=disabled
    --add-opens java.base/java.nio=ALL-UNNAMED
    --add-opens java.base/jdk.internal.misc=ALL-UNNAMED
    -Dio.netty.tryReflectionSetAccessible=true
    --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED -Dio.netty.noUnsafe=false
  )
}

# Builds the tree $1 with its tests' classes and the jars that bin/millrace runs, and sets `classpath`.
# With MILLRACE_BENCH_CLASSPATH, it builds nothing and uses that class path.
build_classpath() {
  local home=$1
  classpath=${MILLRACE_BENCH_CLASSPATH:-}
  [[ -z $classpath ]] || return 0
  mvn -B -q -Dstyle.color=never -f "$home/pom.xml" -pl bench -am -DskipTests -Dpackages.skip package dependency:build-classpath \
    -Dmdep.outputFile=target/classpath </dev/null >&2
  classpath=$home/bench/target/classes:$home/healthcheck/target/classes:$home/sessionsync/target/classes
  classpath+=:$home/gtm/target/classes:$home/plugin-api/target/classes:$home/proxy/target/classes:$(<"$home/bench/target/classpath")
}

# Ends the script with the message $*.
fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# Fails unless each argument is an installed program.
require() {
  local program
  for program; do
    command -v "$program" >/dev/null || fail "$program is missing (bench/README.md lists the packages)"
  done
}

# Waits until the command $4... succeeds. Fails, with the log file $3, if the process $2 with the name $1 ends first or takes two minutes.
await_start() {
  local name=$1 pid=$2 log=$3 deadline=$((SECONDS + 120))
  until "${@:4}"; do
    if ! kill -0 "$pid" 2>/dev/null || ((SECONDS > deadline)); then
      fail "$name did not start: $(cat "$log")"
    fi
    sleep 0.2
  done
}

# Stops the script's background jobs and removes the directory $1.
clean_up() {
  local running
  mapfile -t running < <(jobs -p)
  kill "${running[@]}" 2>/dev/null || true
  wait
  rm -rf "$1"
}

# Prints the median and the range of the ratios in the file $2, under the name $1.
print_median() {
  sort -g "$2" | awk -v name="$1" '{ ratio[NR] = $1 } END {
    median = (ratio[int((NR + 1) / 2)] + ratio[int(NR / 2) + 1]) / 2
    printf "%s: %.2f (median of %d rounds; from %.2f to %.2f)\n", name, median, NR, ratio[1], ratio[NR]
  }'
}
