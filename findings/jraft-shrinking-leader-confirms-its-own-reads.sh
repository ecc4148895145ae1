#!/usr/bin/env bash
# SOFAJRaft: a leader that has begun to shrink its group to one voter serves safe reads without a majority.
#
# Versions: com.alipay.sofa:jraft-core 1.4.1, Java 17.
# Expected: until a joint configuration is committed, every decision needs a majority of the old voters too (Raft dissertation,
#   section 4.3). An isolated leader's readIndex therefore fails in the default mode, ReadOnlySafe.
# Observed: readIndex computes its quorum from the new voters alone. Once the leader has appended the change to its own log, it
#   confirms reads by itself, although the other two voters never saw the change, and have elected a leader and committed a write.
# Why it matters: removing the members that have become unreachable is a natural reaction to a partition. The reads are stale until
#   the leader steps down; here, its election timeout is longer than that of the others.
# Output:
#   no change: the new leader acknowledged write 2; the old leader confirmed no read
#   shrinking: the new leader acknowledged write 2; the old leader confirmed a read of 1
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId><version>1.4.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }
cat >Shrink.java <<'JAVA'
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.*;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.*;
import com.alipay.sofa.jraft.entity.*;
import com.alipay.sofa.jraft.option.NodeOptions;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.List;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;

public class Shrink {
  static class Member extends StateMachineAdapter {
    final RaftGroupService service;
    final NodeImpl node;
    volatile int writes;

    Member(PeerId id, List<PeerId> voters, int timeoutMs) throws Exception {
      var directory = Files.createDirectory(Path.of("data-" + id.getPort()));
      var options = new NodeOptions();
      options.setInitialConf(new Configuration(voters));
      options.setFsm(this);
      options.setLogUri(directory + "/log");
      options.setRaftMetaUri(directory + "/meta");
      options.setElectionTimeoutMs(timeoutMs);
      options.getRaftOptions().setElectionHeartbeatFactor(timeoutMs / 100);
      service = new RaftGroupService("group", id, options);
      node = (NodeImpl) service.start();
    }

    @Override public void onApply(Iterator entries) {
      for (; entries.hasNext(); entries.next()) {
        writes++;
        if (entries.done() != null) entries.done().run(Status.OK());
      }
    }

    int write() throws Exception {
      var done = new CompletableFuture<Status>();
      node.apply(new Task(ByteBuffer.allocate(1), done::complete));
      if (!done.get().isOk()) throw new IllegalStateException(done.get().toString());
      return writes;
    }
  }

  static PeerId peer() throws Exception {
    try (var socket = new ServerSocket(0)) {
      return new PeerId("127.0.0.1", socket.getLocalPort());
    }
  }

  static void await(BooleanSupplier condition) throws Exception {
    for (int i = 0; !condition.getAsBoolean(); i++) {
      if (i == 6000) throw new TimeoutException();
      Thread.sleep(10);
    }
  }

  public static void main(String[] arguments) {
    try {
      var voters = List.of(peer(), peer(), peer());
      Member a = new Member(voters.get(0), voters, 60_000), b = new Member(voters.get(1), voters, 2000), c = new Member(voters.get(2), voters, 2000);
      await(() -> {
        for (var other : List.of(b, c)) other.node.transferLeadershipTo(voters.get(0));
        return a.node.isLeader();
      });
      a.write();

      // Cut a off in both directions.
      a.service.getRpcServer().shutdown();
      a.node.getRpcService().shutdown();
      if (arguments[0].equals("shrinking")) a.node.changePeers(new Configuration(voters.subList(0, 1)), status -> {});
      await(() -> b.node.isLeader() || c.node.isLeader());
      var written = (b.node.isLeader() ? b : c).write();
      var read = new CompletableFuture<String>();
      a.node.readIndex(new byte[0], new ReadIndexClosure() {
        @Override public void run(Status status, long index, byte[] context) {
          read.complete(status.isOk() ? "a read of " + a.writes : "no read");
        }
      });
      System.out.println("> " + arguments[0] + ": the new leader acknowledged write " + written + "; the old leader confirmed " + read.get());
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
for case in 'no change' shrinking; do
  java -Duser.home=. -cp 'lib/*' Shrink.java "$case" 2>errors || { cat errors >&2; exit 2; }
done | sed -n 's/^> //p' | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
no change: the new leader acknowledged write 2; the old leader confirmed no read
shrinking: the new leader acknowledged write 2; the old leader confirmed a read of 1
SEEN
