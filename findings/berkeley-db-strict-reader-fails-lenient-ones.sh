#!/usr/bin/env bash
# Berkeley DB JE: after one reader has asked a replica for too little lag, readers that allow much more are refused as well.
#
# Versions: com.sleepycat:je 18.3.12, libfaketime 0.9.10-2.1 (Debian 12), Java 17.
# Expected: TimeConsistencyPolicy belongs to one transaction. It begins as soon as the replica lags by no more than it allows.
# Happens: the replica here always seems 0.3 s behind (the master's clock is that much late; JE accepts 2 s). A reader that
#   allows 5 s and comes during a short pause of the master waits and then begins. Then one reader asks for 100 ms, and
#   is rightly refused. From then on the first kind is refused, too, after all of its 10 s, although the pause is long over and
#   a newcomer with the same bound begins meanwhile. In the source, waiters are woken from the smallest bound upwards, up to
#   the first bound that is not met, and a bound stays in that list after its reader has given up.
# Why it matters: one query with a bound that this replica cannot meet turns later short delays into errors for all others.
#   The cause has gone by then, and the error blames the lag of a replica that is well within the bound.
# Seen:
#   at first:
#     5 s allowed, asked during a pause, waits 10 s: begins
#     5 s allowed, asked 3 s after the pause: begins
#   one reader allows 100 ms and waits 1 s: ReplicaConsistencyException
#   after that reader has gone:
#     5 s allowed, asked during a pause, waits 10 s: ReplicaConsistencyException
#     5 s allowed, asked 3 s after the pause: begins
set -euo pipefail
dir=$(mktemp -d) && trap '{ kill "${master:-}"; kill -CONT "${master:-}"; } 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-23110}
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.sleepycat</groupId><artifactId>je</artifactId><version>18.3.12</version></dependency>
  </dependencies>
</project>
POM
{
  mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib &&
    apt-get download libfaketime=0.9.10-2.1 && dpkg -x libfaketime*.deb clock
} >install.log 2>&1 || { cat install.log; exit 2; }

cat >Lag.java <<'JAVA'
import static java.util.concurrent.TimeUnit.*;

import com.sleepycat.je.*;
import com.sleepycat.je.rep.*;
import java.io.File;
import java.util.concurrent.*;

public class Lag {
  static ReplicatedEnvironment open(String name, int port, int helper, NodeType type) {
    var home = new File(name);
    home.mkdirs();
    var config = new ReplicationConfig("group", name, "127.0.0.1:" + port).setNodeType(type);
    config.setHelperHosts("127.0.0.1:" + helper);
    return new ReplicatedEnvironment(home, config, new EnvironmentConfig().setAllowCreate(true).setTransactional(true));
  }

  static String begin(Environment replica, int lagMillis, int waitSeconds) {
    var policy = new TimeConsistencyPolicy(lagMillis, MILLISECONDS, waitSeconds, SECONDS);
    try {
      replica.beginTransaction(null, new TransactionConfig().setConsistencyPolicy(policy)).abort();
      return "begins";
    } catch (ReplicaConsistencyException e) {
      return "ReplicaConsistencyException";
    }
  }

  /** Stops the master for 6 s, so that the replica is too far behind for a moment, and asks in that moment. */
  static void hiccup(Environment replica, long master) throws Exception {
    new ProcessBuilder("sh", "-c", "kill -STOP " + master).start().waitFor();
    Thread.sleep(5500);
    var patient = CompletableFuture.supplyAsync(() -> begin(replica, 5000, 10));
    Thread.sleep(500);
    new ProcessBuilder("sh", "-c", "kill -CONT " + master).start().waitFor();
    Thread.sleep(3000);
    String newcomer = begin(replica, 5000, 1);
    System.out.println("  5 s allowed, asked during a pause, waits 10 s: " + patient.get());
    System.out.println("  5 s allowed, asked 3 s after the pause: " + newcomer);
  }

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[0]);
    if (args.length == 1) {
      open("master", port, port, NodeType.ELECTABLE);
      System.out.println("ready");
      Thread.sleep(Long.MAX_VALUE);
    }
    long master = Long.parseLong(args[1]);
    try (var replica = open("replica", port + 1, port, NodeType.SECONDARY)) {
      System.out.println("at first:");
      hiccup(replica, master);
      System.out.println("one reader allows 100 ms and waits 1 s: " + begin(replica, 100, 1));
      System.out.println("after that reader has gone:");
      hiccup(replica, master);
    }
  }
}
JAVA
javac -cp 'lib/*' -d classes Lag.java
LD_PRELOAD=$(find "$dir/clock" -name libfaketimeMT.so.1) FAKETIME=-0.3 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 \
  java -cp 'lib/*:classes' Lag "$port" >master.log 2>&1 &
master=$!
for _ in $(seq 120); do grep -qs ready master.log && break; sleep 0.5; done
java -cp 'lib/*:classes' Lag "$port" "$master" 2>errors | tee seen || { cat errors master.log; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
at first:
  5 s allowed, asked during a pause, waits 10 s: begins
  5 s allowed, asked 3 s after the pause: begins
one reader allows 100 ms and waits 1 s: ReplicaConsistencyException
after that reader has gone:
  5 s allowed, asked during a pause, waits 10 s: ReplicaConsistencyException
  5 s allowed, asked 3 s after the pause: begins
SEEN
