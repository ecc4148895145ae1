#!/usr/bin/env bash
# While a follower downloads a snapshot, an Apache Ratis leader notifies it of that snapshot hundreds of times per second.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a follower that has answered that its download is in progress is asked again once per heartbeat interval, here 1 s.
# Guess before the run, from reading GrpcLogAppender: there is no pause, so the rate is several hundred per second.
# Observed: the guess was right. With raft.server.log.appender.install.snapshot.enabled=false, the leader sends the next notification
#   and a heartbeat as soon as the previous notification is answered. On two cores, the follower received about 500 of each per
#   second. The other follower received one heartbeat per second.
# Why it matters: the loop lasts as long as the download, and takes CPU time from the leader and from the follower that is catching up.
# Output:
#   heartbeats to the idle follower: fewer than 3 per second
#   heartbeats to the downloading follower: more than 50 per second
#   snapshot notifications to the downloading follower: more than 50 per second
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
cat >Notices.java <<'JAVA'
import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.*;
import org.apache.ratis.util.*;

public class Notices {
  static class Machine extends BaseStateMachine {
    final CountDownLatch downloading = new CountDownLatch(1);
    volatile SnapshotInfo snapshot;

    public long takeSnapshot() {
      snapshot = new FileListSnapshotInfo(List.of(), getLastAppliedTermIndex());
      return snapshot.getIndex();
    }

    public SnapshotInfo getLatestSnapshot() { return snapshot; }

    // Stands for a download that takes longer than the measurement.
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex first) {
      downloading.countDown();
      return new CompletableFuture<>();
    }
  }

  static RaftServer start(RaftPeer peer, RaftGroup group, Machine machine) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data-" + peer.getId())));
    Map.of("raft.grpc.server.port", peer.getAddress().split(":")[1],
        "raft.server.rpc.timeout.min", "2s", "raft.server.rpc.timeout.max", "3s",
        "raft.server.log.appender.install.snapshot.enabled", "false",
        "raft.server.log.segment.size.max", "4KB",
        "raft.server.log.purge.gap", "1", "raft.server.log.purge.upto.snapshot.index", "true",
        "raft.server.snapshot.auto.trigger.enabled", "true", "raft.server.snapshot.auto.trigger.threshold", "10")
        .forEach(properties::set);
    var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(machine).build();
    server.start();
    return server;
  }

  static final Map<String, AtomicInteger> received = new ConcurrentHashMap<>();

  static void print(String label, String key, int seconds) {
    var rate = received.getOrDefault(key, new AtomicInteger()).get() / (double) seconds;
    System.err.println(key + " " + rate);
    System.out.println(label + ": " + (rate > 50 ? "more than 50" : rate < 3 ? "fewer than 3" : rate) + " per second");
  }

  public static void main(String[] arguments) {
    try {
      var peers = new ArrayList<RaftPeer>();
      for (var id : List.of("a", "b", "c")) {
        peers.add(RaftPeer.newBuilder().setId(id).setAddress(NetUtils.localhostWithFreePort()).setPriority(id.equals("a") ? 1 : 0).build());
      }
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
      var leader = start(peers.get(0), group, new Machine()).getDivision(group.getGroupId());
      start(peers.get(1), group, new Machine());
      var client = RaftClient.newBuilder().setRaftGroup(group).setProperties(new RaftProperties()).build();
      while (!leader.getInfo().isLeaderReady() || leader.getRaftLog().getStartIndex() < 20) {
        client.io().send(Message.valueOf("x".repeat(500)));
      }
      var late = new Machine();
      start(peers.get(2), group, late);
      if (!late.downloading.await(60, TimeUnit.SECONDS)) throw new TimeoutException();

      for (var call : List.of("installSnapshot", "appendEntries")) {
        CodeInjectionForTesting.put("RaftServerImpl." + call, (receiver, sender, rest) ->
            received.computeIfAbsent(receiver + " " + call, key -> new AtomicInteger()).incrementAndGet() > 0);
      }
      Thread.sleep(10_000);
      print("heartbeats to the idle follower", "b appendEntries", 10);
      print("heartbeats to the downloading follower", "c appendEntries", 10);
      print("snapshot notifications to the downloading follower", "c installSnapshot", 10);
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
java -cp 'lib/*' Notices.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
heartbeats to the idle follower: fewer than 3 per second
heartbeats to the downloading follower: more than 50 per second
snapshot notifications to the downloading follower: more than 50 per second
SEEN
