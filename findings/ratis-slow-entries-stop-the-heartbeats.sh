#!/usr/bin/env bash
# Apache Ratis: with the separate heartbeat channel, a delay of the entries alone causes copies of them, and then stops the heartbeats.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: heartbeats have their own connection by default (raft.grpc.server.heartbeat.channel), so that slow entries do not affect
#   them. An entry that is merely delayed arrives once.
# Observed: a heartbeat names the last entry that was sent. It overtakes that entry and is rejected, so the leader sends the entry
#   again. Once the stream of entries is full, the one thread that serves both connections waits for it, and sends no heartbeats.
# Why it matters: on a slow link, the copies add to the backlog, and the follower then times out although its leader is reachable.
# Output:
#   one delayed entry: heartbeats continue: true; the entry arrives more than once: true
#   a delayed backlog: heartbeats continue: false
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
cat >Delay.java <<'JAVA'
import java.io.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.*;

public class Delay {
  static final String DELAYED = "delayed-entry", COUNTED = "counted-entry";
  static final ExecutorService THREADS = Executors.newCachedThreadPool();
  static final Map<String, Semaphore> REQUESTS = Map.of("b", new Semaphore(0), "c", new Semaphore(0));
  static final AtomicInteger COPIES = new AtomicInteger();
  static volatile CountDownLatch release = new CountDownLatch(1);

  /** Passes all bytes on in order, but pauses a connection that carries a marked entry. */
  static int relayTo(int port) throws IOException {
    var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    THREADS.submit(() -> {
      while (true) {
        Socket leader = listener.accept(), follower = new Socket("localhost", port);
        THREADS.submit(() -> follower.getInputStream().transferTo(leader.getOutputStream()));
        THREADS.submit(() -> {
          var bytes = new byte[65536];
          for (int n; (n = leader.getInputStream().read(bytes)) > 0; ) {
            var text = new String(bytes, 0, n, StandardCharsets.ISO_8859_1);
            if (text.contains(DELAYED)) release.await();
            COPIES.addAndGet(text.split(COUNTED, -1).length - 1);
            follower.getOutputStream().write(bytes, 0, n);
          }
          return null;
        });
      }
    });
    return listener.getLocalPort();
  }

  /** Returns whether c receives any request while b, which has no relay, receives ten. */
  static boolean reachesC() throws Exception {
    REQUESTS.values().forEach(Semaphore::drainPermits);
    if (!REQUESTS.get("b").tryAcquire(10, 1, TimeUnit.MINUTES)) throw new TimeoutException();
    return REQUESTS.get("c").availablePermits() > 0;
  }

  static void write(RaftServer.Division leader, String text) throws IOException {
    var reply = leader.getRaftServer().submitClientRequest(RaftClientRequest.newBuilder().setClientId(ClientId.randomId())
        .setServerId(leader.getId()).setGroupId(leader.getGroup().getGroupId()).setMessage(Message.valueOf(text))
        .setType(RaftClientRequest.writeRequestType()).build());
    if (!reply.isSuccess()) throw reply.getException();
  }

  static void run() throws Exception {
    CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (to, from, ignored) -> {
      REQUESTS.get(to.toString()).release();
      return true;
    });
    var ports = new LinkedHashMap<RaftPeer, Integer>();
    for (var id : List.of("c", "b", "a")) {
      int port = NetUtils.getFreePort();
      ports.put(RaftPeer.newBuilder().setId(id).setAddress("localhost:" + (id.equals("c") ? relayTo(port) : port)).build(), port);
    }
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), ports.keySet());
    RaftServer.Division leader = null;
    for (var peer : ports.keySet()) {
      var settings = new RaftProperties();
      settings.set("raft.server.storage.dir", peer.getId().toString());
      settings.setInt("raft.grpc.server.port", ports.get(peer));
      boolean campaigns = peer.getId().toString().equals("a");
      settings.set("raft.server.rpc.timeout.min", campaigns ? "2s" : "300s");
      settings.set("raft.server.rpc.timeout.max", campaigns ? "10s" : "400s");
      var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(settings)
          .setStateMachine(new BaseStateMachine()).build();
      server.start();
      leader = server.getDivision(group.getGroupId());
    }
    while (!reachesC() || !leader.getInfo().isLeaderReady()) {}

    write(leader, DELAYED + " " + COUNTED);
    reachesC();
    boolean heartbeats = reachesC();
    release.countDown();
    reachesC();
    System.out.printf("one delayed entry: heartbeats continue: %s; the entry arrives more than once: %s%n", heartbeats, COPIES.get() > 1);

    release = new CountDownLatch(1);
    for (int i = 0; i < 20; i++) write(leader, DELAYED + "x".repeat(1_000_000));
    reachesC();
    System.out.printf("a delayed backlog: heartbeats continue: %s%n", reachesC());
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
java -cp 'lib/*' Delay.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
one delayed entry: heartbeats continue: true; the entry arrives more than once: true
a delayed backlog: heartbeats continue: false
SEEN
