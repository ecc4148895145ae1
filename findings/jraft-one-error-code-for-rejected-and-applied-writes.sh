#!/usr/bin/env bash
# SOFAJRaft: a write that fails with EPERM may have been rejected, or may still be applied.
#
# Versions: com.alipay.sofa:jraft-core 1.4.1, Java 17.
# Expected: a caller can tell a write that was never appended from one whose outcome is unknown. MicroRaft, for example, has
#   NotLeaderException and IndeterminateStateException.
# Observed: a follower rejects a write with the code EPERM. A leader that steps down fails its pending writes with the same code,
#   although they are in its log and commit later. Only the text of the message differs.
# Why it matters: a client that treats EPERM as "ask the leader instead" applies the write twice.
# Output:
#   write on the follower: EPERM (Is not leader.)
#   write on the leader without a majority: EPERM (Leader stepped down)
#   applied after the follower returned: [on the leader]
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
cat >Outcome.java <<'JAVA'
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

public class Outcome {
  static class Member extends StateMachineAdapter {
    final List<String> applied = new CopyOnWriteArrayList<>();
    final RaftGroupService service;
    final Node node;

    Member(PeerId id, List<PeerId> voters) throws Exception {
      var directory = Files.createDirectories(Path.of("data-" + id.getPort()));
      var options = new NodeOptions();
      options.setInitialConf(new Configuration(voters));
      options.setFsm(this);
      options.setLogUri(directory + "/log");
      options.setRaftMetaUri(directory + "/meta");
      options.setElectionTimeoutMs(3000);
      service = new RaftGroupService("group", id, options);
      node = service.start();
    }

    @Override public void onApply(Iterator entries) {
      while (entries.hasNext()) applied.add(java.nio.charset.StandardCharsets.UTF_8.decode(entries.next()).toString());
    }

    String write(String value) throws Exception {
      var done = new CompletableFuture<Status>();
      node.apply(new Task(ByteBuffer.wrap(value.getBytes()), done::complete));
      return done.get().getRaftError() + " (" + done.get().getErrorMsg() + ")";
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
      var voters = List.of(peer(), peer());
      Member a = new Member(voters.get(0), voters), b = new Member(voters.get(1), voters);
      await(() -> a.node.isLeader() || b.node.isLeader());
      Member leader = a.node.isLeader() ? a : b, follower = leader == a ? b : a;
      System.out.println("> write on the follower: " + follower.write("on the follower"));
      follower.service.shutdown();
      System.out.println("> write on the leader without a majority: " + leader.write("on the leader"));
      follower.service.join();
      var returned = new Member(follower.node.getNodeId().getPeerId(), voters);
      await(() -> !returned.applied.isEmpty());
      System.out.println("> applied after the follower returned: " + returned.applied);
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
{ java -Duser.home=. -cp 'lib/*' Outcome.java 2>errors || { cat errors >&2; exit 2; }; } | sed -n 's/^> //p' | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
write on the follower: EPERM (Is not leader.)
write on the leader without a majority: EPERM (Leader stepped down)
applied after the follower returned: [on the leader]
SEEN
