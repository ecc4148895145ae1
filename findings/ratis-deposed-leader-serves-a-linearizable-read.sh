#!/usr/bin/env bash
# Apache Ratis: a deposed leader answers a linearizable read with old data, if it has answered one at the same commit index before.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: with raft.server.read.option=LINEARIZABLE and without a leader lease, the leader confirms its leadership with a majority
#   for every read (Raft dissertation, section 6.4), so an isolated leader answers none.
# Observed: the leader remembers the highest commit index for which a majority has confirmed it, and skips the heartbeats for later
#   reads at that index. An isolated leader's commit index never advances, so it serves reads until it steps down.
# Why it matters: the read misses a write that the new leader has already acknowledged. Here, the old leader has a longer election
#   timeout than the others, which keeps it in office for long enough.
# Output:
#   no earlier read: the new leader acknowledged write 2; the old leader did not answer
#   one earlier read: the new leader acknowledged write 2; the old leader answered 1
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
cat >Read.java <<'JAVA'
import java.io.File;
import java.util.List;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.*;

public class Read {
  // A regular expression for the requests that are delivered. For example, "ab" is a request from a to b.
  static volatile String delivered = "a.";

  static class Counter extends BaseStateMachine {
    final AtomicInteger writes = new AtomicInteger();

    @Override public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      var reply = Message.valueOf("" + writes.incrementAndGet());
      return super.applyTransaction(transaction).thenApply(ignored -> reply);
    }

    @Override public CompletableFuture<Message> query(Message request) {
      return CompletableFuture.completedFuture(Message.valueOf("" + writes.get()));
    }
  }

  static RaftServer.Division start(RaftPeer peer, RaftGroup group, int timeoutSeconds) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(group.getGroupId() + "-" + peer.getId())));
    properties.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
    properties.set("raft.server.read.option", "LINEARIZABLE");
    properties.set("raft.server.rpc.timeout.min", "1s");
    properties.set("raft.server.rpc.timeout.max", timeoutSeconds + "s");
    properties.set("raft.server.rpc.first-election.timeout.max", "2s");
    var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new Counter()).build();
    server.start();
    return server.getDivision(group.getGroupId());
  }

  static void await(BooleanSupplier condition) throws Exception {
    for (int i = 0; !condition.getAsBoolean(); i++) {
      if (i == 6000) throw new TimeoutException();
      Thread.sleep(10);
    }
  }

  static CompletableFuture<String> call(RaftServer.Division member, RaftClientRequest.Type type) throws Exception {
    var request = RaftClientRequest.newBuilder().setClientId(ClientId.randomId()).setServerId(member.getId())
        .setGroupId(member.getGroup().getGroupId()).setCallId(1).setMessage(Message.valueOf("count")).setType(type).build();
    return member.getRaftServer().submitClientRequestAsync(request).thenApply(reply -> reply.getMessage().getContent().toStringUtf8());
  }

  public static void main(String[] arguments) {
    try {
      for (var method : List.of("appendEntries", "requestVote")) {
        CodeInjectionForTesting.put("RaftServerImpl." + method, (to, from, ignored) -> {
          if (!("" + from + to).matches(delivered)) throw new IllegalStateException("unreachable");
          return true;
        });
      }
      var peers = List.of("a", "b", "c").stream()
          .map(id -> RaftPeer.newBuilder().setId(id).setAddress(NetUtils.localhostWithFreePort()).build()).toList();
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
      RaftServer.Division c = start(peers.get(2), group, 2), b = start(peers.get(1), group, 2), a = start(peers.get(0), group, 30);
      await(() -> a.getInfo().isLeaderReady());
      call(a, RaftClientRequest.writeRequestType()).get();
      // Ratis follows the write with an entry that records the commit index.
      await(() -> a.getRaftLog().getLastCommittedIndex() >= 2 && a.getRaftLog().getLastCommittedIndex() + 1 == a.getRaftLog().getNextIndex());
      if (arguments[0].equals("one")) call(a, RaftClientRequest.readRequestType()).get();

      delivered = "bc|cb";
      await(() -> b.getInfo().isLeaderReady() || c.getInfo().isLeaderReady());
      var written = call(b.getInfo().isLeader() ? b : c, RaftClientRequest.writeRequestType()).get();
      var read = call(a, RaftClientRequest.readRequestType()).thenApply(count -> "answered " + count)
          .completeOnTimeout("did not answer", 3, TimeUnit.SECONDS).get();
      System.out.println(arguments[0] + " earlier read: the new leader acknowledged write " + written + "; the old leader " + read);
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
for reads in no one; do java -cp 'lib/*' Read.java $reads 2>errors || { cat errors >&2; exit 2; }; done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
no earlier read: the new leader acknowledged write 2; the old leader did not answer
one earlier read: the new leader acknowledged write 2; the old leader answered 1
SEEN
