#!/usr/bin/env bash
# Lettuce: a scan that may read from any replica misses about a quarter of the keys, and still returns about the right number.
#
# Versions: io.lettuce:lettuce-core 7.9.0.RELEASE, valkey-server 9.1.0 (conda-forge), Java 17.
# Expected: a full SCAN returns every key that was there all the time. Reading from replicas may give older data, but here
#   nothing is written and both replicas have everything.
# Happens: on a MasterReplica connection with ReadFrom.ANY_REPLICA or ANY, each page of one ScanIterator may go to another node.
#   A cursor means something only on the node that gave it out, as each orders its keys in its own way; another node takes it
#   without complaint. Some keys come twice and others never: in one run, 2,007 results held 1,510 of the 2,000 keys.
#   With ReadFrom.REPLICA all keys come.
# Why it matters: spreading reads is one setting of the connection, far from the code that exports or cleans up by scanning.
#   The job ends normally, and the number of keys it has handled looks right.
# Seen:
#   keys on the three nodes: 2000 2000 2000
#   upstream: about 2000 results: true, all keys: true, over a tenth missing: false
#   replica: about 2000 results: true, all keys: true, over a tenth missing: false
#   anyReplica: about 2000 results: true, all keys: false, over a tenth missing: true
#   any: about 2000 results: true, all keys: false, over a tenth missing: true
set -euo pipefail
servers=()
dir=$(mktemp -d) && trap 'kill "${servers[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-23130}
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>7.9.0.RELEASE</version></dependency>
  </dependencies>
</project>
POM
{
  micromamba create -y -q -p "$dir/env" -c conda-forge valkey-server=9.1.0 &&
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

cli() { env/bin/valkey-cli -p $((port + $1)) "${@:2}"; }
start() {
  env/bin/valkey-server --port $((port + $1)) --bind 127.0.0.1 --save '' --dbfilename "$1.rdb" --repl-diskless-sync-delay 0 \
    "${@:2}" >"$1.log" 2>&1 &
  servers+=($!)
}
start 0
start 1 --replicaof 127.0.0.1 "$port"
start 2 --replicaof 127.0.0.1 "$port"
for _ in $(seq 60); do [[ $(cli 0 info replication 2>&1 | grep -c state=online) == 2 ]] && break; sleep 0.5; done
{ seq -f 'set key%g v' 2000; echo 'wait 2 20000'; } | cli 0 >/dev/null

cat >Walk.java <<'JAVA'
import io.lettuce.core.*;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.util.*;

public class Walk {
  public static void main(String[] args) {
    try (var client = RedisClient.create();
        var connection = MasterReplica.connect(client, StringCodec.UTF8, RedisURI.create("127.0.0.1", Integer.parseInt(args[0])))) {
      for (String from : List.of("upstream", "replica", "anyReplica", "any")) {
        connection.setReadFrom(ReadFrom.valueOf(from));
        List<String> results = ScanIterator.scan(connection.sync()).stream().toList();
        int keys = new HashSet<>(results).size();
        System.out.println(from + ": about 2000 results: " + (Math.abs(results.size() - 2000) < 200)
            + ", all keys: " + (keys == 2000) + ", over a tenth missing: " + (keys < 1800));
      }
    }
  }
}
JAVA
echo "keys on the three nodes: $(cli 0 dbsize) $(cli 1 dbsize) $(cli 2 dbsize)" | tee seen
java -cp 'lib/*' Walk.java "$port" 2>errors | tee -a seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
keys on the three nodes: 2000 2000 2000
upstream: about 2000 results: true, all keys: true, over a tenth missing: false
replica: about 2000 results: true, all keys: true, over a tenth missing: false
anyReplica: about 2000 results: true, all keys: false, over a tenth missing: true
any: about 2000 results: true, all keys: false, over a tenth missing: true
SEEN
