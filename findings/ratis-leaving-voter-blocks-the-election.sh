#!/usr/bin/env bash
# In Apache Ratis, three of four voters elect no leader if the leader failed while it was removing one of them.
#
# Versions: org.apache.ratis 3.3.0, Java 17 or later.
# Expected: the running servers are a majority of both the old and the new voters, so they elect a leader. Section 4.2.2 of the Raft
#   dissertation lets a leaving server campaign until its removal is committed, for exactly this case.
# Observed: the leaving voter alone has received the joint configuration. It never campaigns, and its longer log makes it refuse the
#   third vote that the others need from the old voters. The old leader's return ends this.
# Why it matters: replacing a machine passes through four voters, and one crash at that moment stops the group for good.
# Output:
#   longest log among b, c and d: d
#   leader after 15 s with b, c and d: none
#   leader after a has returned: elected
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Removal.java <<'JAVA'
import java.io.File;
import java.net.ServerSocket;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.TimeDuration;

public class Removal {
  static final List<RaftPeer> peers = new ArrayList<>();
  static final Map<RaftPeer, RaftServer> running = new HashMap<>();
  static RaftGroup group;

  static void start(RaftPeer peer) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("storage-" + peer.getId())));
    GrpcConfigKeys.Server.setPort(properties, Integer.parseInt(peer.getAddress().split(":")[1]));
    // The leader must outlast the shutdown of two followers.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.valueOf(3, TimeUnit.SECONDS));
    var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).setOption(RaftStorage.StartupOption.RECOVER).build();
    server.start();
    running.put(peer, server);
  }

  static RaftServer.Division member(RaftPeer peer) {
    try {
      return running.get(peer).getDivision(group.getGroupId());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  static long end(RaftPeer peer) {
    return member(peer).getRaftLog().getFlushIndex();
  }

  static Optional<RaftPeer> awaitLeader(int seconds) throws Exception {
    for (int i = 0; i < seconds * 20; i++, Thread.sleep(50)) {
      var leader = running.keySet().stream().filter(peer -> member(peer).getInfo().isLeaderReady()).findAny();
      if (leader.isPresent()) return leader;
    }
    return Optional.empty();
  }

  public static void main(String[] arguments) throws Exception {
    for (int i = 0; i < 4; i++) {
      try (var free = new ServerSocket(0)) {
        peers.add(RaftPeer.newBuilder().setId("p" + i).setAddress("127.0.0.1:" + free.getLocalPort()).build());
      }
    }
    group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
    for (var peer : peers) start(peer);
    var a = awaitLeader(60).orElseThrow();
    Thread.sleep(2000);
    var followers = peers.stream().filter(peer -> peer != a).toList();
    RaftPeer b = followers.get(0), c = followers.get(1), d = followers.get(2);

    long before = end(d);
    for (var peer : List.of(b, c)) member(peer).close();
    running.get(a).setConfigurationAsync(
        new SetConfigurationRequest(ClientId.randomId(), a.getId(), group.getGroupId(), 1, List.of(a, b, c)));
    while (end(d) == before) Thread.sleep(10);
    for (var peer : List.of(a, b, c)) running.remove(peer).close();
    start(b);
    start(c);

    System.out.println("longest log among b, c and d: " + (end(d) > Math.max(end(b), end(c)) ? "d" : "another"));
    System.out.println("leader after 15 s with b, c and d: " + (awaitLeader(15).isPresent() ? "elected" : "none"));
    start(a);
    System.out.println("leader after a has returned: " + (awaitLeader(60).isPresent() ? "elected" : "none"));
    System.exit(0);
  }
}
JAVA
javac -cp 'lib/*' Removal.java
timeout 180 java -cp 'lib/*:.' Removal 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
longest log among b, c and d: d
leader after 15 s with b, c and d: none
leader after a has returned: elected
SEEN
