#!/usr/bin/env bash
# Apache Ratis: a follower can have a configuration in its log, and use an older one.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a member uses the last configuration in its log (Raft dissertation, section 4.1). From reading the source, the guess was
#   that a truncation and a repeated request both break this rule.
# Observed: both do. The follower forgets the configurations in a request that replaces a conflicting entry, and those that follow
#   the entries of a request that arrives again. It acknowledges every request.
# Why it matters: the follower counts majorities among the former voters, and imposes them on the group if it is elected.
# Output:
#   plain: 4 voters in the last entry, 4 in use
#   truncation: 4 voters in the last entry, 3 in use
#   repeated: 4 voters in the last entry, 3 in use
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

public class Follower {
  static final RaftGroupId GROUP = RaftGroupId.randomId();

  static List<RaftPeer> peers(String ids) {
    return ids.chars().mapToObj(id -> RaftPeer.newBuilder().setId(Character.toString(id)).setAddress("127.0.0.1:" + id).build()).toList();
  }

  static RaftServer start(String directory, BaseStateMachine machine) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(directory)));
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

  public static void main(String[] arguments) throws Exception {
    var first = TermIndex.valueOf(1, 0);
    for (var scenario : List.of("plain", "truncation", "repeated")) {
      var server = start(scenario, new BaseStateMachine());
      append(server, "a", 1, null, "abc");
      if (scenario.equals("truncation")) append(server, "a", 1, first, "-");
      append(server, "b", 2, first, "abc", "abcd");
      if (scenario.equals("repeated")) append(server, "b", 2, first, "abc");
      var member = server.getDivision(GROUP);
      System.out.printf("%s: %d voters in the last entry, %d in use%n", scenario,
          member.getRaftLog().get(2).getConfigurationEntry().getPeersCount(), member.getRaftConf().getCurrentPeers().size());
    }
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Follower.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
plain: 4 voters in the last entry, 4 in use
truncation: 4 voters in the last entry, 3 in use
repeated: 4 voters in the last entry, 3 in use
SEEN
