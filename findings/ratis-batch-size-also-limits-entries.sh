#!/usr/bin/env bash
# In Apache Ratis, the size of a replication batch is also the largest entry, both for a new write and for the existing log.
#
# Versions: org.apache.ratis 3.3.0, Java 17 or later.
# Expected: raft.server.log.appender.buffer.byte-limit tunes the messages to followers. A request above it might be refused, but
#   that should concern only its client, and a group without followers should not depend on the setting at all.
# Observed: the log refuses a larger entry with a StateMachineException, and the leader steps down, so the group holds an election.
#   The same setting limits the entries that are read at startup. After it has been lowered, the server cannot open a log that it
#   wrote itself, and the error names MAX_OP_SIZE instead of the setting.
# Why it matters: an application must check the encoded size before it submits an entry, or one request interrupts all clients.
#   Smaller batches are a natural choice for a slow link, and take effect only at the restart that then fails.
# Output:
#   100 kB with a limit of 4MB: committed, term 1
#   5 MB with a limit of 4MB: StateMachineException, term 2
#   restart with a limit of 64KB: MAX_OP_SIZE = 64KB (=65536)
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

cat >Limit.java <<'JAVA'
import java.io.File;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.SizeInBytes;

public class Limit {
  static final RaftPeer PEER = RaftPeer.newBuilder().setId("a").setAddress("127.0.0.1:0").build();
  static final RaftGroup GROUP = RaftGroup.valueOf(RaftGroupId.randomId(), PEER);

  static RaftServer create(String limit) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("storage")));
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(limit));
    return RaftServer.newBuilder().setServerId(PEER.getId()).setGroup(GROUP).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).setOption(RaftStorage.StartupOption.RECOVER).build();
  }

  /** Writes one entry, and describes the reply and the term once the group has had time for an election. */
  static String write(RaftServer server, int bytes) throws Exception {
    var info = server.getDivision(GROUP.getGroupId()).getInfo();
    while (!info.isLeaderReady()) Thread.sleep(10);
    var reply = server.submitClientRequestAsync(RaftClientRequest.newBuilder().setClientId(ClientId.randomId())
        .setServerId(PEER.getId()).setGroupId(GROUP.getGroupId()).setMessage(Message.valueOf("x".repeat(bytes)))
        .setType(RaftClientRequest.writeRequestType()).build()).get();
    Thread.sleep(1000);
    while (!info.isLeaderReady()) Thread.sleep(10);
    return (reply.isSuccess() ? "committed" : reply.getException().getClass().getSimpleName()) + ", term " + info.getCurrentTerm();
  }

  public static void main(String[] arguments) throws Exception {
    try (var server = create("4MB")) {
      server.start();
      System.out.println("100 kB with a limit of 4MB: " + write(server, 100_000));
      System.out.println("5 MB with a limit of 4MB: " + write(server, 5_000_000));
    }
    try (var server = create("64KB")) {
      server.start();
      System.out.println("restart with a limit of 64KB: started");
    } catch (Throwable e) {
      while (e.getCause() != null) e = e.getCause();
      System.out.println("restart with a limit of 64KB: " + e.getMessage().replaceFirst(".*but ", ""));
    }
    System.exit(0);
  }
}
JAVA
javac -cp 'lib/*' Limit.java
timeout 120 java -cp 'lib/*:.' Limit 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
100 kB with a limit of 4MB: committed, term 1
5 MB with a limit of 4MB: StateMachineException, term 2
restart with a limit of 64KB: MAX_OP_SIZE = 64KB (=65536)
SEEN
