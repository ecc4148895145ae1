#!/usr/bin/env bash
# Apache Ratis: the wait before a former leader may be re-elected is also the longest process pause that a leader survives.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: raft.server.leaderelection.leader.step-down.wait-time matters only after a leader has stepped down. Its documentation
#   says "when a leader steps down, it can't be re-elected until wait-time elapsed", and nothing else.
# Observed: the server's pause monitor uses the same value as a threshold. With 1 s, a pause of 3 s makes the leader step down,
#   although the election timeout is a minute and the leader is the only voter. The group then has no leader for that minute.
# Why it matters: lowering the wait to recover faster from a lost majority makes a long garbage collection cause an outage, and
#   raising the election timeout does not prevent it.
# Output:
#   wait-time 10s: LEADER after a pause of 3 s
#   wait-time 1s: FOLLOWER after a pause of 3 s
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }
cat >Pause.java <<'JAVA'
import java.io.File;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

public class Pause {
  public static void main(String[] arguments) throws Exception {
    var wait = arguments[0];
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data-" + wait)));
    properties.set("raft.server.leaderelection.leader.step-down.wait-time", wait);
    properties.set("raft.server.rpc.first-election.timeout.min", "100ms");
    properties.set("raft.server.rpc.first-election.timeout.max", "200ms");
    properties.set("raft.server.rpc.timeout.min", "60s");
    properties.set("raft.server.rpc.timeout.max", "70s");
    var self = RaftPeer.newBuilder().setId("only").setAddress("127.0.0.1:1").build();
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), self);
    try (var server = RaftServer.newBuilder().setServerId(self.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).build()) {
      server.start();
      var info = server.getDivision(group.getGroupId()).getInfo();
      while (!info.isLeaderReady()) Thread.sleep(10);
      var pid = Long.toString(ProcessHandle.current().pid());
      new ProcessBuilder("sh", "-c", "kill -STOP $0; sleep 3; kill -CONT $0; sleep 3", pid).start().waitFor();
      System.out.println("wait-time " + wait + ": " + info.getCurrentRole() + " after a pause of 3 s");
    }
    System.exit(0);
  }
}
JAVA
for wait in 10s 1s; do java -cp 'lib/*' Pause.java $wait; done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
wait-time 10s: LEADER after a pause of 3 s
wait-time 1s: FOLLOWER after a pause of 3 s
SEEN
