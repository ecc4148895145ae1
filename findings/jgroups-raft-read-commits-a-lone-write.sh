#!/usr/bin/env bash
# jgroups-raft: a leader that reaches nobody acknowledges a write as soon as somebody reads. The write is lost.
#
# Versions: org.jgroups:jgroups-raft 1.1.4.Final (with JGroups 5.4.11.Final), Java 17.
# Expected: `put` returns when a majority has the entry. With dirty reads off, `get` asks a majority, too, and changes nothing.
#   At a leader that is cut off from both others, neither succeeds.
# Happens: the put waits, as it should, and left alone it ends in a time-out. But a get, of any key, is answered at once, and
#   with it the waiting put returns success. The other two elect a leader, which has the old value. In the source, a batch of
#   requests that adds no entry to the log moves the commit index to the log's end without looking at who has answered.
# Why it matters: an acknowledged write is gone, which is what Raft is there to prevent. It takes one reader in the time
#   before the leader notices that it is alone (10 s here). A test that cuts the network and only writes passes.
# Seen:
#   leader cut off, one put:
#     put(k, new) has returned after 1 s: false
#     the put: TimeoutException
#     get(k) at the next leader: old
#   leader cut off, one put and one get:
#     put(k, new) has returned after 1 s: false
#     get of another key: null
#     the put: succeeds
#     get(k) at the next leader: old
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.jgroups</groupId><artifactId>jgroups-raft</artifactId><version>1.1.4.Final</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Alone.java <<'JAVA'
import java.util.*;
import java.util.concurrent.*;
import org.jgroups.*;
import org.jgroups.protocols.*;
import org.jgroups.protocols.pbcast.*;
import org.jgroups.protocols.raft.*;
import org.jgroups.raft.blocks.ReplicatedStateMachine;

public class Alone {
  static final List<String> NAMES = List.of("A", "B", "C");

  static RAFT raft(ReplicatedStateMachine<?, ?> node) { return node.channel().getProtocolStack().findProtocol(RAFT.class); }

  static ReplicatedStateMachine<String, String> leader(List<ReplicatedStateMachine<String, String>> nodes) throws Exception {
    for (int i = 0; i < 400; i++, Thread.sleep(100)) {
      for (var node : nodes) if (raft(node).isLeader()) return node;
    }
    throw new IllegalStateException("no leader");
  }

  static void run(boolean read) throws Exception {
    var nodes = new ArrayList<ReplicatedStateMachine<String, String>>();
    for (String name : NAMES) {
      var channel = new JChannel(new SHARED_LOOPBACK(), new DISCARD(), new SHARED_LOOPBACK_PING(),
          new FD_ALL3().setInterval(1000).setTimeout(10_000), new VERIFY_SUSPECT2(), new NAKACK2(), new UNICAST3(),
          new STABLE(), new GMS().printLocalAddress(false), new ELECTION(),
          new RAFT().members(NAMES).raftId(name).logClass(InMemoryLog.class.getName()), new REDIRECT()).name(name);
      nodes.add(new ReplicatedStateMachine<String, String>(channel).allowDirtyReads(false).timeout(4000));
      channel.connect("group");
    }
    Thread.sleep(2000);
    var first = leader(nodes);
    first.put("k", "old");
    Thread.sleep(2000);

    DISCARD wall = first.channel().getProtocolStack().findProtocol(DISCARD.class);
    wall.discardAll(true);
    nodes.remove(first);
    var put = new FutureTask<>(() -> {
      try {
        first.put("k", "new");
        return "succeeds";
      } catch (TimeoutException e) {
        return "TimeoutException";
      }
    });
    new Thread(put).start();
    Thread.sleep(1000);
    System.out.println(read ? "leader cut off, one put and one get:" : "leader cut off, one put:");
    System.out.println("  put(k, new) has returned after 1 s: " + put.isDone());
    if (read) System.out.println("  get of another key: " + first.get("other"));
    System.out.println("  the put: " + put.get());
    System.out.println("  get(k) at the next leader: " + leader(nodes).get("k"));
  }

  public static void main(String[] args) {
    try {
      run(Boolean.parseBoolean(args[0]));
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(2);
    }
    System.exit(0);
  }
}
JAVA
for read in false true; do
  java -Djava.net.preferIPv4Stack=true -cp 'lib/*' Alone.java "$read" 2>errors | tee -a seen || { cat errors; exit 2; }
done
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
leader cut off, one put:
  put(k, new) has returned after 1 s: false
  the put: TimeoutException
  get(k) at the next leader: old
leader cut off, one put and one get:
  put(k, new) has returned after 1 s: false
  get of another key: null
  the put: succeeds
  get(k) at the next leader: old
SEEN
