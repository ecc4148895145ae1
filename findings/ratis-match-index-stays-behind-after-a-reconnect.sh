#!/usr/bin/env bash
# Apache Ratis: after a broken connection, an idle leader reports a follower as lagging although it has applied the whole log.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: a successful heartbeat proves that the follower's log matches up to the previous entry, so the leader updates the match
#   index (Raft paper, figure 2).
# Observed: only a reply to entries has a match index, and the leader does not resend entries that the follower already has. If the
#   replies are lost, the match index stays behind until the next write.
# Why it matters: anything that is derived from the match index, such as replica lag or a count of copies, is wrong in the meantime.
# Output:
#   after 10 more heartbeats: the follower has applied everything: true; the leader counts it as caught up: false
#   after the next write: the follower has applied everything: true; the leader counts it as caught up: true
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
cat >Lag.java <<'JAVA'
import java.io.*;
import java.net.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.*;

public class Lag {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();
  static final List<Socket> SOCKETS = new CopyOnWriteArrayList<>();
  static final Semaphore REQUESTS_TO_C = new Semaphore(0);
  static volatile boolean losesReplies;

  static int relayTo(int port) throws IOException {
    var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    THREADS.submit(() -> {
      while (true) {
        Socket caller = listener.accept(), callee = new Socket("localhost", port);
        SOCKETS.addAll(List.of(caller, callee));
        THREADS.submit(() -> caller.getInputStream().transferTo(callee.getOutputStream()));
        THREADS.submit(() -> {
          var bytes = new byte[8192];
          for (int n; (n = callee.getInputStream().read(bytes)) > 0; ) if (!losesReplies) caller.getOutputStream().write(bytes, 0, n);
          return null;
        });
      }
    });
    return listener.getLocalPort();
  }

  static void awaitRequests(int count) throws Exception {
    REQUESTS_TO_C.drainPermits();
    if (!REQUESTS_TO_C.tryAcquire(count, 1, TimeUnit.MINUTES)) throw new TimeoutException();
  }

  static void write(RaftServer.Division leader) throws IOException {
    var reply = leader.getRaftServer().submitClientRequest(RaftClientRequest.newBuilder().setClientId(ClientId.randomId())
        .setServerId(leader.getId()).setGroupId(leader.getGroup().getGroupId()).setMessage(Message.valueOf("x"))
        .setType(RaftClientRequest.writeRequestType()).build());
    if (!reply.isSuccess()) throw reply.getException();
  }

  static void report(String when, RaftServer.Division leader, RaftServer.Division follower) throws Exception {
    awaitRequests(10);
    long last = leader.getRaftLog().getNextIndex() - 1;
    System.out.printf("%s: the follower has applied everything: %s; the leader counts it as caught up: %s%n", when,
        follower.getInfo().getLastAppliedIndex() == last, Arrays.stream(leader.getInfo().getFollowerMatchIndices()).allMatch(i -> i == last));
  }

  static void run() throws Exception {
    CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (to, from, ignored) -> {
      if (to.toString().equals("c")) REQUESTS_TO_C.release();
      return true;
    });
    var ports = new LinkedHashMap<RaftPeer, Integer>();
    for (var id : List.of("c", "b", "a")) {
      int port = NetUtils.getFreePort();
      ports.put(RaftPeer.newBuilder().setId(id).setAddress("localhost:" + (id.equals("c") ? relayTo(port) : port)).build(), port);
    }
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), ports.keySet());
    var members = new ArrayList<RaftServer.Division>();
    for (var peer : ports.keySet()) {
      var settings = new RaftProperties();
      settings.set("raft.server.storage.dir", peer.getId().toString());
      settings.setInt("raft.grpc.server.port", ports.get(peer));
      // Only the last member, a, campaigns.
      settings.set("raft.server.rpc.timeout.min", members.size() == 2 ? "1s" : "100s");
      settings.set("raft.server.rpc.timeout.max", members.size() == 2 ? "3s" : "200s");
      var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(settings)
          .setStateMachine(new BaseStateMachine()).build();
      server.start();
      members.add(server.getDivision(group.getGroupId()));
    }
    RaftServer.Division c = members.get(0), a = members.get(2);
    do awaitRequests(4); while (!a.getInfo().isLeaderReady());

    losesReplies = true;
    write(a);
    awaitRequests(4);
    var broken = List.copyOf(SOCKETS);
    losesReplies = false;
    for (var socket : broken) socket.close();
    report("after 10 more heartbeats", a, c);
    write(a);
    report("after the next write", a, c);
  }

  public static void main(String[] arguments) {
    try {
      run();
      Runtime.getRuntime().halt(0);
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
  }
}
JAVA
java -cp 'lib/*' Lag.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
after 10 more heartbeats: the follower has applied everything: true; the leader counts it as caught up: false
after the next write: the follower has applied everything: true; the leader counts it as caught up: true
SEEN
