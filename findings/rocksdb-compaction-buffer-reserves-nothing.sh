#!/usr/bin/env bash
# RocksDB's compaction buffer does not keep a compaction from using the free space of a disk that has never been full.
#
# Versions: org.rocksdb:rocksdbjni 11.8.1, Java 17 or later.
# Expected: SstFileManager.setCompactionBufferSize is documented as the buffer room that each compaction should be able to leave.
#   With a buffer of a petabyte, no compaction can leave that much, so none should run.
# Observed: compactions run as usual, and the manager reports no problem. The buffer is compared with the free space only after a
#   write has failed with NoSpace. It takes effect earlier only together with setMaxAllowedSpaceUsage, and then against that fixed
#   limit on the SST files rather than against the disk.
# Why it matters: an application that shares the disk with its own log cannot use the buffer as a reserve. The first compaction
#   that does not fit fills the disk, and the application's writes fail with it.
# Output:
#   buffer of 1 PB: 0 files remain in level 0
#   buffer of 1 PB and a limit of 1 TB: 4 files remain in level 0
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.rocksdb:rocksdbjni:11.8.1 -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Buffer.java <<'JAVA'
import org.rocksdb.*;

public class Buffer {
  static String levelZeroFiles(String directory, long limit) throws Exception {
    try (var manager = new SstFileManager(Env.getDefault());
        var options = new Options().setCreateIfMissing(true).setLevel0FileNumCompactionTrigger(4);
        var flush = new FlushOptions().setWaitForFlush(true)) {
      manager.setCompactionBufferSize(1_000_000_000_000_000L);
      manager.setMaxAllowedSpaceUsage(limit);
      try (var db = RocksDB.open(options.setSstFileManager(manager), directory)) {
        for (int file = 0; file < 4; file++) {
          for (int key = 0; key < 100; key++) db.put(("key" + key).getBytes(), ("value" + file).getBytes());
          db.flush(flush);
        }
        String property = "rocksdb.num-files-at-level0";
        for (int i = 0; i < 100 && !db.getProperty(property).equals("0"); i++) Thread.sleep(50);
        return db.getProperty(property) + " files remain in level 0";
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    RocksDB.loadLibrary();
    System.out.println("buffer of 1 PB: " + levelZeroFiles("a", 0));
    System.out.println("buffer of 1 PB and a limit of 1 TB: " + levelZeroFiles("b", 1_000_000_000_000L));
  }
}
JAVA
java -cp 'lib/*' Buffer.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
buffer of 1 PB: 0 files remain in level 0
buffer of 1 PB and a limit of 1 TB: 4 files remain in level 0
SEEN
