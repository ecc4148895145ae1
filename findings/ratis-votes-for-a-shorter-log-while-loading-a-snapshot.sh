#!/usr/bin/env bash
# Apache Ratis: while a follower loads a snapshot, it votes for a candidate that lacks entries that it has acknowledged.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a member denies its vote to a candidate whose log is behind its own (Raft dissertation, section 3.6.1). From reading the
#   source, the guess was that this fails between the purge of the log and the end of StateMachine.reinitialize().
# Observed: it does. In that interval, the follower compares the candidate with its previous snapshot, if getLatestSnapshot() reports
#   the new one only once it is loaded.
# Why it matters: the candidate can be elected without entries that were committed with this follower's acknowledgment.
# Output:
#   before: own last entry (t:1, i:5), votes for (t:1, i:2): false
#   snapshot (t:3, i:20): SNAPSHOT_INSTALLED
#   loading: own last entry (t:1, i:1), votes for (t:1, i:2): true
#   after: own last entry (t:3, i:20), votes for (t:1, i:2): false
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
cat >Follower.java <<'JAVA'
import java.io.File;
import java.util.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import java.util.concurrent.*;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.LifeCycle;

public class Follower {
  static final RaftGroupId GROUP = RaftGroupId.randomId();

  static List<RaftPeer> peers(String ids) {
    return ids.chars().mapToObj(id -> RaftPeer.newBuilder().setId(Character.toString(id)).setAddress("127.0.0.1:" + id).build()).toList();
  }

  static RaftServer start(String directory, BaseStateMachine machine) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(directory)));
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
    properties.set("raft.server.rpc.timeout.min", "600s");
    properties.set("raft.server.rpc.timeout.max", "700s");
    var server = RaftServer.newBuilder().setServerId(RaftPeerId.valueOf("c")).setGroup(RaftGroup.valueOf(GROUP, peers("abc")))
        .setProperties(properties).setStateMachine(machine).build();
    server.start();
    return server;
  }

  static RaftRpcRequestProto.Builder from(String sender) {
    return RaftRpcRequestProto.newBuilder().setRequestorId(RaftPeerId.valueOf(sender).toByteString())
        .setReplyId(RaftPeerId.valueOf("c").toByteString()).setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString()));
  }

  /** Sends one entry for each item: a configuration with those voters, or a metadata entry for "-". */
  static void append(RaftServer server, String leader, long term, TermIndex previous, String... items) throws Exception {
    var request = AppendEntriesRequestProto.newBuilder().setServerRequest(from(leader)).setLeaderTerm(term).setLeaderCommit(-1);
    if (previous != null) request.setPreviousLog(previous.toProto());
    long index = previous == null ? 0 : previous.getIndex() + 1;
    for (var item : items) {
      var entry = request.addEntriesBuilder().setTerm(term).setIndex(index++);
      if (item.equals("-")) entry.getMetadataEntryBuilder();
      else peers(item).forEach(peer -> entry.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto()));
    }
    var result = server.appendEntries(request.build()).getResult();
    if (result != AppendEntriesReplyProto.AppendResult.SUCCESS) System.out.println("append: " + result);
  }

  static class Machine extends BaseStateMachine {
    static final TermIndex FETCHED = TermIndex.valueOf(3, 20);
    final CompletableFuture<Void> mayLoad = new CompletableFuture<>(), loaded = new CompletableFuture<>();
    volatile SnapshotInfo snapshot = new FileListSnapshotInfo(List.of(), 1, 1);

    public SnapshotInfo getLatestSnapshot() { return snapshot; }

    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex first) {
      return CompletableFuture.completedFuture(FETCHED);
    }

    public void pause() {
      for (var state : List.of("STARTING", "RUNNING", "PAUSING", "PAUSED")) getLifeCycle().transition(LifeCycle.State.valueOf(state));
    }

    public void reinitialize() {
      mayLoad.join();
      snapshot = new FileListSnapshotInfo(List.of(), FETCHED.getTerm(), FETCHED.getIndex());
      loaded.complete(null);
    }
  }

  static void sendNotice(RaftServer server, String leader) throws Exception {
    var notice = InstallSnapshotRequestProto.newBuilder().setServerRequest(from(leader)).setLeaderTerm(Machine.FETCHED.getTerm());
    notice.getNotificationBuilder().setFirstAvailableTermIndex(Machine.FETCHED.toProto());
    System.out.println("snapshot " + Machine.FETCHED + ": " + server.installSnapshot(notice.build()).getResult());
  }

  static void requestVote(RaftServer server, String when, long term) throws Exception {
    var reply = server.requestVote(RequestVoteRequestProto.newBuilder().setServerRequest(from("b")).setCandidateTerm(term)
        .setCandidateLastEntry(TermIndex.valueOf(1, 2).toProto()).build());
    System.out.printf("%s: own last entry %s, votes for (t:1, i:2): %s%n", when, TermIndex.valueOf(reply.getLastEntry()),
        reply.getServerReply().getSuccess());
  }

  public static void main(String[] arguments) throws Exception {
    var machine = new Machine();
    var server = start("data", machine);
    append(server, "a", 1, TermIndex.valueOf(1, 1), "-", "-", "-", "-");
    requestVote(server, "before", 2);
    sendNotice(server, "a");
    requestVote(server, "loading", 4);
    machine.mayLoad.complete(null);
    machine.loaded.get(30, TimeUnit.SECONDS);
    requestVote(server, "after", 5);
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Follower.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
before: own last entry (t:1, i:5), votes for (t:1, i:2): false
snapshot (t:3, i:20): SNAPSHOT_INSTALLED
loading: own last entry (t:1, i:1), votes for (t:1, i:2): true
after: own last entry (t:3, i:20), votes for (t:1, i:2): false
SEEN
