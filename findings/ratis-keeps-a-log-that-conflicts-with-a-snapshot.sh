#!/usr/bin/env bash
# Apache Ratis: a follower keeps uncommitted entries at indexes that an installed snapshot covers.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a log that has another term at the snapshot's index is discarded (Raft dissertation, figure 5.3). From reading the
#   source, the guess was that a segment survives if it extends beyond the snapshot.
# Observed: it does. The next append removes only the part after the snapshot, so the stale entries end up below the commit index,
#   directly followed by valid ones.
# Why it matters: every reader of the log takes them for committed, including this member's appenders if it becomes the leader.
# Output:
#   snapshot (t:2, i:3): SNAPSHOT_INSTALLED
#   commit index 3, log has (t:1, i:3) and (t:2, i:4)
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
    static final TermIndex FETCHED = TermIndex.valueOf(2, 3);
    final CompletableFuture<Void> loaded = new CompletableFuture<>();
    volatile SnapshotInfo snapshot;

    public SnapshotInfo getLatestSnapshot() { return snapshot; }

    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex first) {
      return CompletableFuture.completedFuture(FETCHED);
    }

    public void pause() {
      for (var state : List.of("STARTING", "RUNNING", "PAUSING", "PAUSED")) getLifeCycle().transition(LifeCycle.State.valueOf(state));
    }

    public void reinitialize() {
      snapshot = new FileListSnapshotInfo(List.of(), FETCHED.getTerm(), FETCHED.getIndex());
      loaded.complete(null);
    }
  }

  static void sendNotice(RaftServer server, String leader) throws Exception {
    var notice = InstallSnapshotRequestProto.newBuilder().setServerRequest(from(leader)).setLeaderTerm(Machine.FETCHED.getTerm());
    notice.getNotificationBuilder().setFirstAvailableTermIndex(Machine.FETCHED.toProto());
    System.out.println("snapshot " + Machine.FETCHED + ": " + server.installSnapshot(notice.build()).getResult());
  }

  public static void main(String[] arguments) throws Exception {
    var machine = new Machine();
    var server = start("data", machine);
    append(server, "a", 1, null, "abc", "-", "-", "-", "-", "-");
    sendNotice(server, "b");
    machine.loaded.get(30, TimeUnit.SECONDS);
    append(server, "b", 2, Machine.FETCHED, "-");
    var log = server.getDivision(GROUP).getRaftLog();
    System.out.printf("commit index %d, log has %s and %s%n", log.getLastCommittedIndex(), log.getTermIndex(3), log.getTermIndex(4));
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Follower.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
snapshot (t:2, i:3): SNAPSHOT_INSTALLED
commit index 3, log has (t:1, i:3) and (t:2, i:4)
SEEN
