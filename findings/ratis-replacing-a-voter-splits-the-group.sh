#!/usr/bin/env bash
# In Apache Ratis, an election during the replacement of a voter can leave two leaders that both commit writes.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: joint consensus makes any membership change safe, because a leader appends the new configuration only after the joint
#   one has committed (Raft dissertation, section 4.3).
# Guess before the first run, from reading LeaderStateImpl.StartupLogEntry: a new leader skips that wait, and the group splits.
# Observed: the leader a replaces the voter c with a new server d, but its appends reach only d. It steps down and is elected
#   again. Its first entry contains only the new voters, so a and d commit it, while b and c still form a majority of the old
#   voters. In a partition, both sides acknowledge writes. The only faults are failed requests, injected with Ratis' test hooks.
#   The guess holds only for a new server; the group did not split when d was a listener before the change.
# Why it matters: one setConfiguration() call that changes two voters can cause the committed logs to diverge.
# Output:
#   a is elected again before the joint configuration commits: true
#   voters on a: [a, b, d]
#   voters on b: [a, b, c]
#   a and d acknowledge a write: true
#   b and c acknowledge a write: true
#   a and d acknowledge another write: true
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
cat >Split.java <<'JAVA'
import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.*;

public class Split {
  // Regular expressions for the requests that are delivered. For example, "ab" is a request from a to b.
  static volatile String appends = "..", votes = "a.";

  static void filter(String method, Supplier<String> delivered) {
    CodeInjectionForTesting.put("RaftServerImpl." + method, (to, from, arguments) -> {
      if (!("" + from + to).matches(delivered.get())) throw new IllegalStateException("unreachable");
      return true;
    });
  }

  static RaftPeer peer(String id) {
    return RaftPeer.newBuilder().setId(id).setAddress(NetUtils.localhostWithFreePort()).build();
  }

  static RaftServer.Division start(RaftPeer peer, RaftGroup group) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data-" + peer.getId())));
    properties.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
    properties.set("raft.server.rpc.timeout.min", "1s");
    properties.set("raft.server.rpc.timeout.max", "2s");
    var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).build();
    server.start();
    return server.getDivision(group.getGroupId());
  }

  static void await(BooleanSupplier condition) throws Exception {
    for (int i = 0; !condition.getAsBoolean(); i++) {
      if (i == 4000) throw new TimeoutException();
      Thread.sleep(10);
    }
  }

  static boolean write(RaftServer.Division leader) throws Exception {
    var request = RaftClientRequest.newBuilder().setClientId(ClientId.randomId()).setServerId(leader.getId())
        .setGroupId(leader.getGroup().getGroupId()).setCallId(1).setMessage(Message.valueOf("from " + leader.getId()))
        .setType(RaftClientRequest.writeRequestType()).build();
    return leader.getRaftServer().submitClientRequestAsync(request).get(30, TimeUnit.SECONDS).isSuccess();
  }

  static List<String> voters(RaftServer.Division member) {
    return member.getRaftConf().getAllPeers().stream().map(peer -> peer.getId().toString()).sorted().toList();
  }

  public static void main(String[] arguments) {
    try {
      filter("appendEntries", () -> appends);
      filter("requestVote", () -> votes);
      RaftPeer first = peer("a"), second = peer("b"), third = peer("c"), added = peer("d");
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), first, second, third);
      start(added, RaftGroup.valueOf(group.getGroupId()));
      RaftServer.Division c = start(third, group), b = start(second, group), a = start(first, group);
      await(() -> a.getInfo().isLeaderReady() && List.of(b, c).stream().allMatch(it -> it.getInfo().getLastAppliedIndex() >= 0));

      appends = "ad";
      votes = "";
      a.getRaftServer().setConfigurationAsync(new SetConfigurationRequest(ClientId.randomId(), a.getId(), group.getGroupId(), 1,
          List.of(first, second, added)));
      await(() -> !a.getInfo().isLeader());
      boolean uncommitted = !a.getRaftConf().getPreviousPeers().isEmpty()
          && a.getRaftLog().getLastCommittedIndex() < a.getRaftConf().getLogEntryIndex();
      votes = "a.";
      await(() -> a.getInfo().isLeaderReady());
      System.out.println("a is elected again before the joint configuration commits: " + uncommitted);

      appends = votes = "ad|da|bc|cb";
      await(() -> b.getInfo().isLeaderReady() || c.getInfo().isLeaderReady());
      System.out.println("voters on a: " + voters(a));
      System.out.println("voters on b: " + voters(b));
      System.out.println("a and d acknowledge a write: " + write(a));
      System.out.println("b and c acknowledge a write: " + write(b.getInfo().isLeader() ? b : c));
      System.out.println("a and d acknowledge another write: " + write(a));
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
java -cp 'lib/*' Split.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
a is elected again before the joint configuration commits: true
voters on a: [a, b, d]
voters on b: [a, b, c]
a and d acknowledge a write: true
b and c acknowledge a write: true
a and d acknowledge another write: true
SEEN
