#!/usr/bin/env bash
# Apache Ratis: the timer of a leadership transfer that has succeeded aborts the same server's next transfer.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a transfer with a timeout of 60 s waits that long for its target to catch up.
# Observed: it fails when the timeout of an earlier, completed transfer expires, and reports that earlier timeout.
# Why it matters: when leadership returns to a server, as in a rolling restart or with priorities, its next transfer can fail at
#   any moment. The target may already have been told to start an election.
# Output:
#   no earlier transfer: still waiting after 12 s
#   one earlier transfer: TIMED_OUT(8s)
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
cat >Transfer.java <<'JAVA'
import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.NetUtils;

public class Transfer {
  static RaftServer.Division leaderOf(List<RaftServer.Division> members) throws Exception {
    for (int attempt = 0; attempt < 6000; attempt++, Thread.sleep(10)) {
      for (var member : members) if (member.getInfo().isLeaderReady()) return member;
    }
    throw new TimeoutException();
  }

  static CompletableFuture<String> transfer(RaftServer.Division from, RaftPeerId to, int seconds) throws Exception {
    leaderOf(List.of(from));
    var request = new TransferLeadershipRequest(ClientId.randomId(), from.getId(), from.getGroup().getGroupId(), 1, to, seconds * 1000L);
    return from.getRaftServer().transferLeadershipAsync(request)
        .thenApply(reply -> reply.isSuccess() ? "succeeded" : reply.getException().getMessage().replaceAll(".*: ", ""));
  }

  public static void main(String[] arguments) {
    try {
      var peers = new ArrayList<RaftPeer>();
      for (var id : List.of("a", "b", "late")) peers.add(RaftPeer.newBuilder().setId(id).setAddress(NetUtils.localhostWithFreePort()).build());
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
      // The third member has not started yet, so a transfer to it has to wait.
      var members = new ArrayList<RaftServer.Division>();
      for (var peer : peers.subList(0, 2)) {
        var properties = new RaftProperties();
        properties.set("raft.server.storage.dir", new File(arguments[0] + peer.getId()).getAbsolutePath());
        properties.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
        properties.set("raft.server.rpc.timeout.min", "2s");
        properties.set("raft.server.rpc.timeout.max", "4s");
        var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
            .setStateMachine(new BaseStateMachine()).build();
        server.start();
        members.add(server.getDivision(group.getGroupId()));
      }
      var leader = leaderOf(members);
      var other = members.get(1 - members.indexOf(leader));
      if (arguments[0].equals("one")) {
        var results = List.of(transfer(leader, other.getId(), 8).get(), transfer(other, leader.getId(), 8).get());
        if (!results.equals(List.of("succeeded", "succeeded"))) throw new IllegalStateException(results.toString());
      }
      var result = transfer(leader, peers.get(2).getId(), 60).completeOnTimeout("still waiting after 12 s", 12, TimeUnit.SECONDS);
      System.out.println(arguments[0] + " earlier transfer: " + result.get());
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
for earlier in no one; do java -cp 'lib/*' Transfer.java $earlier 2>errors || { cat errors >&2; exit 2; }; done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
no earlier transfer: still waiting after 12 s
one earlier transfer: TIMED_OUT(8s)
SEEN
