#!/usr/bin/env bash
# Starts two instances of Service.java, changes their configuration, and kills the elected one.
# Requires a Quorate build (deploy/build/quick), a running cluster (./quorate up, or QUORATE_ENDPOINTS), and JDK 25 (as `java` or in JAVA_HOME).
. "$(dirname "$0")/../guides/lib.sh"
start() {
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:TieredStopAtLevel=1 \
    -cp "$root/cli/target/quorate.jar" "$root/examples/config-and-leader/Service.java" "$1" >"$1.log" 2>&1 &
}

./quorate kv put demo/config/greeting hello
start first
first=$!
eventually "grep elected first.log"
start second
eventually "grep greeting=hello second.log"

echo "Both instances reload a changed setting, and only the leader works:"
./quorate kv put demo/config/greeting bonjour
eventually "grep greeting=bonjour second.log"
eventually "./quorate kv get demo/report | grep 'bonjour from first'"

echo "The other instance takes over when the leader crashes:"
kill -KILL "$first"
eventually "grep elected second.log"
eventually "./quorate kv get demo/report | grep 'bonjour from second'"
