#!/usr/bin/env bash
# MicroRaft: a learner, which has no vote, keeps a leader without a majority in office, and its lease reads stay stale.
#
# Versions: io.microraft:microraft 0.9, Java 17.
# Expected: a leader that has not heard from a majority for the heartbeat time-out (3 s here) steps down and refuses reads
#   with LEADER_LEASE. Learners are described as not changing the quorum, and clocks as the reason why such a read may be stale.
# Happens: the size of the quorum comes from the voters (2 of 3), but the answers of all members are counted towards it. The
#   leader and one learner make two. Five time-outs after the other two voters have chosen a new leader and written, the
#   first is still LEADER and answers with the old value. All nodes share one clock. Cut off alone, it steps down.
# Why it matters: a read replica beside the leader, in the same rack or region, is just what stays with it when the link to
#   the others fails. Adding one takes away the bound on how stale a lease read can be, and two nodes report LEADER.
# Seen:
#   leader cut off alone:
#     second leader: LEADER, read gives new
#     first leader: FOLLOWER, read gives NotLeaderException
#   leader cut off together with the learner:
#     second leader: LEADER, read gives new
#     first leader: LEADER, read gives old
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.microraft</groupId><artifactId>microraft</artifactId><version>0.9</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Lease.java <<'JAVA'
import io.microraft.*;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Consumer;

public class Lease {
  record Name(String getId) implements RaftEndpoint {}

  static class Cell implements StateMachine {
    Object value;
    public Object runOperation(long index, Object op) { return op.equals("read") ? value : (value = op); }
    public void takeSnapshot(long index, Consumer<Object> out) { out.accept(value); }
    public void installSnapshot(long index, List<Object> in) { value = in.get(0); }
    public Object getNewTermOperation() { return "read"; }
  }

  final Map<RaftEndpoint, RaftNode> nodes = new ConcurrentHashMap<>();
  final List<RaftEndpoint> voters = List.of(new Name("a"), new Name("b"), new Name("c"));
  volatile Set<RaftEndpoint> island = Set.of();

  void start(RaftEndpoint self) {
    var wire = new Transport() {
      public boolean isReachable(RaftEndpoint to) { return nodes.containsKey(to) && island.contains(self) == island.contains(to); }
      public void send(RaftEndpoint to, RaftMessage message) { if (isReachable(to)) nodes.get(to).handle(message); }
    };
    var config = RaftConfig.newBuilder().setLeaderHeartbeatPeriodSecs(1).setLeaderHeartbeatTimeoutSecs(3).build();
    RaftNode node = RaftNode.newBuilder().setGroupId("g").setLocalEndpoint(self).setInitialGroupMembers(voters)
        .setConfig(config).setTransport(wire).setStateMachine(new Cell()).build();
    node.start().join();
    nodes.put(self, node);
  }

  /** Writes at whichever voter outside the island leads, and returns that voter. */
  RaftNode write(String value) throws Exception {
    for (int i = 0; i < 300; i++, Thread.sleep(100)) {
      for (RaftEndpoint voter : voters) {
        if (!island.contains(voter) && nodes.get(voter).replicate(value).handle((ok, no) -> no == null).get(20, TimeUnit.SECONDS)) {
          return nodes.get(voter);
        }
      }
    }
    throw new IllegalStateException("no leader");
  }

  static String look(RaftNode node) {
    Object read = node.query("read", QueryPolicy.LEADER_LEASE, Optional.empty(), Optional.empty())
        .handle((ok, no) -> no == null ? ok.getResult() : no.getClass().getSimpleName()).join();
    return node.getReport().join().getResult().getRole() + ", read gives " + read;
  }

  void run(boolean withLearner) throws Exception {
    voters.forEach(this::start);
    RaftNode first = write("old");
    var learner = new Name("learner");
    start(learner);
    first.changeMembership(learner, MembershipChangeMode.ADD_LEARNER, 0).get(20, TimeUnit.SECONDS);
    Thread.sleep(2000);
    island = withLearner ? Set.of(first.getLocalEndpoint(), learner) : Set.of(first.getLocalEndpoint());
    RaftNode second = write("new");
    Thread.sleep(15_000);
    System.out.println(withLearner ? "leader cut off together with the learner:" : "leader cut off alone:");
    System.out.println("  second leader: " + look(second));
    System.out.println("  first leader: " + look(first));
    nodes.values().forEach(node -> node.terminate().join());
  }

  public static void main(String[] args) throws Exception {
    try {
      new Lease().run(false);
      new Lease().run(true);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(2);
    }
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Lease.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
leader cut off alone:
  second leader: LEADER, read gives new
  first leader: FOLLOWER, read gives NotLeaderException
leader cut off together with the learner:
  second leader: LEADER, read gives new
  first leader: LEADER, read gives old
SEEN
