#!/usr/bin/env bash
# Apache Ratis: a follower that grants pre-votes never starts an election of its own.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a pre-vote is only a poll, and changes nothing on the voter. A follower without a leader becomes a candidate after its
#   election timeout, whether or not it was polled.
# Observed: each granted pre-vote restarts the follower's election timer, as a real vote does. A follower with a timeout of 1 s
#   that is polled every 200 ms has not asked for a vote after 6 s without a leader.
# Why it matters: a node that polls more often than the others time out, and never proceeds to a real election (because the
#   replies do not reach it, for example), keeps the voters from campaigning. Shorter timeouts on one node are enough for that.
# Output:
#   not polled: asked for votes
#   polled: never asked for votes, every pre-vote granted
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
cat >Poll.java <<'JAVA'
import java.io.*;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

public class Poll {
  public static void main(String[] arguments) throws Exception {
    var polled = Boolean.parseBoolean(arguments[0]);
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data-" + polled)));
    properties.set("raft.server.rpc.first-election.timeout.min", "1s");
    properties.set("raft.server.rpc.first-election.timeout.max", "1100ms");
    properties.set("raft.server.rpc.timeout.min", "1s");
    properties.set("raft.server.rpc.timeout.max", "1100ms");
    var voter = RaftPeer.newBuilder().setId("voter").setAddress("127.0.0.1:1").build();
    // A candidate connects to this socket to ask for a vote.
    var listener = new ServerSocket(0);
    var campaigned = new AtomicBoolean();
    new Thread(() -> {
      try { listener.accept(); campaigned.set(true); } catch (IOException e) { e.printStackTrace(); }
    }).start();
    var other = RaftPeer.newBuilder().setId("other").setAddress("127.0.0.1:" + listener.getLocalPort()).build();
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), voter, other);
    var poll = RequestVoteRequestProto.newBuilder().setPreVote(true).setCandidateTerm(0)
        .setServerRequest(RaftRpcRequestProto.newBuilder()
            .setRequestorId(other.getId().toByteString()).setReplyId(voter.getId().toByteString())
            .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.getGroupId().toByteString())))
        .build();
    try (var server = RaftServer.newBuilder().setServerId(voter.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).build()) {
      server.start();
      var granted = true;
      for (var i = 0; i < 30; i++) {
        if (polled) granted &= server.requestVote(poll).getServerReply().getSuccess();
        Thread.sleep(200);
      }
      System.out.println((polled ? "polled: " : "not polled: ") + (campaigned.get() ? "asked for votes" : "never asked for votes")
          + (polled && granted ? ", every pre-vote granted" : ""));
    }
    System.exit(0);
  }
}
JAVA
for polled in false true; do java -cp 'lib/*' Poll.java $polled 2>>errors; done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
not polled: asked for votes
polled: never asked for votes, every pre-vote granted
SEEN
