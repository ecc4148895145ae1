#!/usr/bin/env bash
# Apache Ratis: a heartbeat that names no previous entry makes a follower apply its entry 0, whichever leader wrote that entry.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a follower commits only entries that the request has shown to match the leader's log (Raft, figure 2). A request without
#   a previous entry and without entries shows that for none.
# Observed: the follower treats the missing previous index as 0, although 0 is also the index of the first entry. It commits and
#   applies an entry of term 1 that the leader of term 2 never compared. With the previous entry named, it reports the mismatch.
# Why it matters: a leader sends such a heartbeat while it is about to resend its log from the start, which is exactly when the
#   follower's first entry differs. The members then disagree about a committed entry.
# Output:
#   previous entry named: INCONSISTENCY, commit index -1, applied []
#   no previous entry: SUCCESS, commit index 0, applied [(t:1, i:0)]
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
cat >Heartbeat.java <<'JAVA'
import java.io.File;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

public class Heartbeat {
  static final RaftGroupId GROUP = RaftGroupId.randomId();

  static AppendEntriesRequestProto.Builder from(String leader, long term, long commit) {
    return AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).setLeaderCommit(commit)
        .setServerRequest(RaftRpcRequestProto.newBuilder().setRequestorId(ByteString.copyFromUtf8(leader))
            .setReplyId(ByteString.copyFromUtf8("c")).setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString())));
  }

  public static void main(String[] arguments) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data")));
    properties.set("raft.server.rpc.first-election.timeout.min", "600s");
    properties.set("raft.server.rpc.first-election.timeout.max", "700s");
    var peers = new ArrayList<RaftPeer>();
    for (var id : List.of("a", "b", "c")) peers.add(RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + (peers.size() + 1)).build());
    var applied = new LinkedBlockingQueue<TermIndex>();
    var machine = new BaseStateMachine() {
      @Override
      public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        applied.add(TermIndex.valueOf(transaction.getLogEntry()));
        return super.applyTransaction(transaction);
      }
    };
    try (var server = RaftServer.newBuilder().setServerId(peers.get(2).getId()).setGroup(RaftGroup.valueOf(GROUP, peers))
        .setProperties(properties).setStateMachine(machine).build()) {
      server.start();
      // The leader of term 1 replicates one entry, and fails before it commits. The leader of term 2 has committed another one.
      server.appendEntries(from("a", 1, -1).addEntries(LogEntryProto.newBuilder().setTerm(1).setIndex(0)
          .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setClientId(ClientId.randomId().toByteString())
              .setLogData(ByteString.copyFromUtf8("lost")))).build());
      var named = from("b", 2, 0).setPreviousLog(TermIndex.valueOf(2, 0).toProto());
      for (var heartbeat : List.of(named, from("b", 2, 0))) {
        var result = server.appendEntries(heartbeat.build()).getResult();
        var entry = Optional.ofNullable(applied.poll(3, TimeUnit.SECONDS));
        System.out.printf("%s: %s, commit index %d, applied %s%n", heartbeat.hasPreviousLog() ? "previous entry named" : "no previous entry",
            result, server.getDivision(GROUP).getRaftLog().getLastCommittedIndex(), entry.stream().toList());
      }
    }
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Heartbeat.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
previous entry named: INCONSISTENCY, commit index -1, applied []
no previous entry: SUCCESS, commit index 0, applied [(t:1, i:0)]
SEEN
