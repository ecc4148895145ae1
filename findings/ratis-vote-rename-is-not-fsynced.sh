#!/usr/bin/env bash
# Apache Ratis stores its term and vote by renaming a file, and never fsyncs the directory that holds it.
#
# Versions: org.apache.ratis 3.3.0, Java 17 or later, strace.
# Expected: Raft requires the term, the vote and acknowledged entries to be on stable storage before a server responds. POSIX
#   makes a rename or a new file durable only after an fsync of its directory, which etcd and PostgreSQL both perform.
# Observed: a server that starts, elects itself and commits a write fsyncs the contents of raft-meta.tmp and of its log segment.
#   It renames raft-meta.tmp to raft-meta and creates the segment without an fsync of any directory.
# Why it matters: whether the vote survives a power cut depends on the file system. If a later fsync of the log does not also
#   commit the rename, the server restarts with a stored term that is older than its own log, and can vote twice in a term.
# Output:
#   write committed: true
#   raft-meta replaced by a rename: yes
#   raft-meta.tmp fsynced: yes
#   log segment fsynced: yes
#   a directory fsynced: no
set -euo pipefail
command -v strace >/dev/null || { echo "needs strace" >&2; exit 2; }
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

cat >Vote.java <<'JAVA'
import java.io.File;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

public class Vote {
  public static void main(String[] arguments) throws Exception {
    var peer = RaftPeer.newBuilder().setId("a").setAddress("127.0.0.1:0").build();
    var group = RaftGroup.valueOf(RaftGroupId.randomId(), peer);
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File("storage")));
    try (var server = RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group)
        .setProperties(properties).setStateMachine(new BaseStateMachine()).build()) {
      server.start();
      while (!server.getDivision(group.getGroupId()).getInfo().isLeaderReady()) Thread.sleep(50);
      var write = RaftClientRequest.newBuilder().setClientId(ClientId.randomId()).setServerId(peer.getId())
          .setGroupId(group.getGroupId()).setMessage(Message.valueOf("value"))
          .setType(RaftClientRequest.writeRequestType()).build();
      System.out.println("write committed: " + server.submitClientRequest(write).isSuccess());
    }
    System.exit(0);
  }
}
JAVA
javac -cp 'lib/*' Vote.java
traced() { grep -qE "$1" trace && echo yes || echo no; }
{
  timeout 120 strace -f -y --seccomp-bpf -o trace -e trace='/^(rename.*|f(data)?sync|sync|syncfs)$' java -cp 'lib/*:.' Vote 2>errors ||
    { cat errors >&2; exit 2; }
  echo "raft-meta replaced by a rename: $(traced 'rename.*raft-meta\.tmp')"
  echo "raft-meta.tmp fsynced: $(traced 'sync\([0-9]+<.*/raft-meta\.tmp>')"
  echo "log segment fsynced: $(traced 'sync\([0-9]+<.*/log_inprogress_0>')"
  echo "a directory fsynced: $(traced 'sync\([0-9]+<.*/(storage|current|[0-9a-f-]{36})>| sync(fs)?\(')"
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
write committed: true
raft-meta replaced by a rename: yes
raft-meta.tmp fsynced: yes
log segment fsynced: yes
a directory fsynced: no
SEEN
