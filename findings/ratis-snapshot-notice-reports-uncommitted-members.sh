#!/usr/bin/env bash
# Apache Ratis reports an uncommitted membership change, with term 0, to a follower that is waiting for a snapshot.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: StateMachine.notifyConfigurationChanged() reports a committed entry with its term and index, as it does on every other
#   path. A snapshot carries the configuration as of its last entry (Raft paper, section 7).
# Observed: a leader attaches its newest configuration to each InstallSnapshot notification, whether or not it is committed, and
#   omits the term. The follower stores it and passes it to its state machine. In this script, the change cannot commit, because
#   one of three voters is down and another never finishes its snapshot. The leader's own state machine never hears of it.
# Why it matters: a state machine that acts on this callback, for example by deleting the data of a removed member, acts on a
#   change that the next leader may discard. One that orders the callbacks by term and index puts this one before all others.
# Output:
#   the change is committed: false
#   reported on the leader: no
#   reported on the follower: with term 0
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
cat >Members.java <<'JAVA'
import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.*;
import org.apache.ratis.util.NetUtils;

public class Members {
  static class Machine extends BaseStateMachine {
    final CompletableFuture<Void> needsSnapshot = new CompletableFuture<>();
    final CompletableFuture<TermIndex> change = new CompletableFuture<>();
    volatile SnapshotInfo snapshot;

    public long takeSnapshot() {
      snapshot = new FileListSnapshotInfo(List.of(), getLastAppliedTermIndex());
      return snapshot.getIndex();
    }

    public SnapshotInfo getLatestSnapshot() { return snapshot; }

    // The download never finishes.
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex first) {
      needsSnapshot.complete(null);
      return new CompletableFuture<>();
    }

    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
      if (members.getPeersCount() == 2) change.complete(TermIndex.valueOf(term, index));
    }
  }

  static RaftPeer peer(String id, int priority) {
    return RaftPeer.newBuilder().setId(id).setAddress(NetUtils.localhostWithFreePort()).setPriority(priority).build();
  }

  static RaftServer start(RaftPeer peer, RaftGroup group, Machine machine) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data-" + peer.getId())));
    properties.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
    properties.set("raft.server.rpc.timeout.min", "3s");
    properties.set("raft.server.rpc.timeout.max", "4s");
    properties.set("raft.server.log.appender.install.snapshot.enabled", "false");
    properties.set("raft.server.log.segment.size.max", "4KB");
    properties.set("raft.server.log.purge.gap", "1");
    properties.set("raft.server.log.purge.upto.snapshot.index", "true");
    properties.set("raft.server.snapshot.auto.trigger.enabled", "true");
    properties.set("raft.server.snapshot.auto.trigger.threshold", "10");
    var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(machine).build();
    server.start();
    return server;
  }

  static String describe(Machine machine) {
    return machine.change.isDone() ? "with term " + machine.change.join().getTerm() : "no";
  }

  public static void main(String[] arguments) {
    try {
      RaftPeer a = peer("a", 1), b = peer("b", 0), c = peer("c", 0);
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), a, b, c);
      Machine onLeader = new Machine(), onFollower = new Machine();
      var leader = start(a, group, onLeader).getDivision(group.getGroupId());
      var second = start(b, group, new Machine());
      var client = RaftClient.newBuilder().setRaftGroup(group).setProperties(new RaftProperties()).build();
      while (!leader.getInfo().isLeaderReady() || leader.getRaftLog().getStartIndex() < 20) {
        client.io().send(Message.valueOf("x".repeat(500)));
      }
      start(c, group, onFollower);
      onFollower.needsSnapshot.get(60, TimeUnit.SECONDS);
      second.close();

      leader.getRaftServer().setConfigurationAsync(new SetConfigurationRequest(ClientId.randomId(), a.getId(), group.getGroupId(), 1, List.of(a, c)));
      var reported = onFollower.change.get(60, TimeUnit.SECONDS);
      Thread.sleep(2000);
      System.out.println("the change is committed: " + (leader.getRaftLog().getLastCommittedIndex() >= reported.getIndex()));
      System.out.println("reported on the leader: " + describe(onLeader));
      System.out.println("reported on the follower: " + describe(onFollower));
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
java -cp 'lib/*' Members.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
the change is committed: false
reported on the leader: no
reported on the follower: with term 0
SEEN
