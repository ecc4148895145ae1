#!/usr/bin/env bash
# Apache Ratis replaces its stored term and vote with an empty file if the write of a new term fails.
#
# Versions: org.apache.ratis 3.3.0, Java 17 or later, prlimit from util-linux.
# Expected: raft-meta is written to a temporary file and renamed, so a failed write should leave the old content.
# Observed: AtomicFileOutputStream renames the temporary file in close(), whether or not the writes succeeded, and Ratis closes it
#   with try-with-resources instead of calling abort(). persist() reports the error, but the old term and vote are gone, and the
#   storage cannot be opened again. writeRaftConfiguration() empties raft-meta.conf in the same way, and reports nothing.
#   The script makes the writes fail with a file size limit; a full disk has the same effect.
# Why it matters: a full disk tends to cause an election, which is when these files are written. Freeing space does not bring the
#   server back, and an operator cannot tell how it voted.
# Output:
#   persist: IOException
#   writeRaftConfiguration: returned normally
#   raft-meta: 0 bytes
#   raft-meta.conf: 0 bytes
#   reopening: 'term' not found in properties: {}
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Term.java <<'JAVA'
import java.io.File;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.*;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.*;
import org.apache.ratis.util.SizeInBytes;

public class Term {
  static RaftStorageImpl open() throws IOException {
    var storage = RaftStorage.newBuilder().setDirectory(new File("storage"))
        .setOption(RaftStorage.StartupOption.RECOVER).setStorageFreeSpaceMin(SizeInBytes.ZERO).build();
    storage.initialize();
    return (RaftStorageImpl) storage;
  }

  static LogEntryProto configuration(long term) {
    var peers = RaftConfigurationProto.newBuilder().addPeers(RaftPeerProto.newBuilder().setId(RaftPeerId.valueOf("a").toByteString()));
    return LogEntryProto.newBuilder().setTerm(term).setIndex(term).setConfigurationEntry(peers).build();
  }

  static void limitFileSize(String bytes) throws Exception {
    new ProcessBuilder("prlimit", "--pid", "" + ProcessHandle.current().pid(), "--fsize=" + bytes + ":").start().waitFor();
  }

  public static void main(String[] arguments) throws Exception {
    try (var storage = open()) {
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(1, RaftPeerId.valueOf("a")));
      storage.writeRaftConfiguration(configuration(1));
      limitFileSize("0");
      try {
        storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(2, RaftPeerId.valueOf("a")));
        System.out.println("persist: returned normally");
      } catch (IOException e) {
        System.out.println("persist: IOException");
      }
      storage.writeRaftConfiguration(configuration(2));
      System.out.println("writeRaftConfiguration: returned normally");
      limitFileSize("unlimited");
    }
    for (var name : new String[] {"raft-meta", "raft-meta.conf"}) {
      System.out.println(name + ": " + new File("storage/current", name).length() + " bytes");
    }
    try (var storage = open()) {
      System.out.println("reopening: term " + storage.getMetadataFile().getMetadata().getTerm());
    } catch (Throwable e) {
      while (e.getCause() != null) e = e.getCause();
      System.out.println("reopening: " + e.getMessage());
    }
  }
}
JAVA
javac -cp 'lib/*' Term.java
java -cp 'lib/*:.' Term 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
persist: IOException
writeRaftConfiguration: returned normally
raft-meta: 0 bytes
raft-meta.conf: 0 bytes
reopening: 'term' not found in properties: {}
SEEN
