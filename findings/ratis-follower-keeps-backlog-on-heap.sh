#!/usr/bin/env bash
# Apache Ratis: a follower keeps all unapplied log entries on the heap, regardless of the log cache limits.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: with a log cache of one 64 KB segment, entries that are on disk can be garbage collected, and are read again when they
#   are applied.
# Observed: an entry stays reachable until it is applied, even after its segment has left the cache. The server creates a
#   transaction context when it appends an entry, and the context refers to the entry.
# Why it matters: the heap of a follower that catches up must hold the difference between its log and its state machine, and no
#   setting limits that difference.
# Output:
#   most entries had left the log cache: true
#   appended entries still on the heap: 100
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
cat >Backlog.java <<'JAVA'
import java.io.File;
import java.lang.ref.WeakReference;
import java.util.*;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

public class Backlog {
  public static void main(String[] arguments) throws Exception {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data")));
    properties.set("raft.server.log.segment.size.max", "64KB");
    properties.set("raft.server.log.preallocated.size", "64KB");
    properties.set("raft.server.log.segment.cache.num.max", "1");
    properties.set("raft.server.log.segment.cache.size.max", "64KB");
    properties.set("raft.server.rpc.first-election.timeout.min", "600s");
    properties.set("raft.server.rpc.first-election.timeout.max", "700s");
    var self = RaftPeer.newBuilder().setId("follower").setAddress("127.0.0.1:1").build();
    var absent = RaftPeer.newBuilder().setId("leader").setAddress("127.0.0.1:2").build();
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), self, absent);
    try (var server = RaftServer.newBuilder().setServerId(self.getId()).setGroup(group).setProperties(properties)
        .setStateMachine(new BaseStateMachine()).build()) {
      server.start();
      var log = server.getDivision(group.getGroupId()).getRaftLog();
      var appended = new ArrayList<WeakReference<ByteString>>();
      for (int index = 0; index < 100; index++) {
        var data = ByteString.copyFrom(new byte[10_000]);
        appended.add(new WeakReference<>(data));
        log.append(List.of(LogEntryProto.newBuilder().setTerm(1).setIndex(index)
            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(data)).build())).get(0).join();
      }
      System.gc();
      int reread = 0;
      for (int index = 0; index < 100; index++) {
        if (log.get(index).getStateMachineLogEntry().getLogData() != appended.get(index).get()) reread++;
      }
      System.gc();
      System.out.println("most entries had left the log cache: " + (reread > 50));
      System.out.println("appended entries still on the heap: " + appended.stream().filter(data -> data.get() != null).count());
    }
    System.exit(0);
  }
}
JAVA
java -cp 'lib/*' Backlog.java | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
most entries had left the log cache: true
appended entries still on the heap: 100
SEEN
