#!/usr/bin/env bash
# RocksJava's CompactRangeOptions.setCanceled(true) does not stop a running compaction, unless setCanceled was also called before it began.
#
# Version: rocksdbjni 11.8.1 on JDK 25 (set JAVA_HOME).
# Expected: as in C++, setting the flag from another thread stops the manual compaction, which then fails with Incomplete.
# Happens: the binding attaches its flag to the native options in the first call of setCanceled. A compaction that has already begun uses
#   a flag of its own, so it runs to its end, while canceled() returns true. An earlier setCanceled(false) makes the cancellation work.
# Why it matters: a program that cancels its compactions before it closes the database waits for them anyway.
# Seen:
#   without setCanceled(false): canceled() = true, the compaction succeeded, files left in level 0: 0
#   after setCanceled(false): canceled() = true, the compaction failed with Incomplete, files left in level 0: 2
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.rocksdb:rocksdbjni:11.8.1 -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Cancel.java <<'JAVA'
import org.rocksdb.*;

void main() throws Exception {
  RocksDB.loadLibrary();
  for (boolean initialized : new boolean[] {false, true}) {
    var limiter = new RateLimiter(1L << 30);
    var options = new Options().setCreateIfMissing(true).setDisableAutoCompactions(true).setRateLimiter(limiter);
    try (var db = RocksDB.open(options, "db-" + initialized)) {
      var random = new Random(1);
      var value = new byte[1024];
      for (int file = 0; file < 2; file++) {
        for (int i = file; i < 16_000; i += 2) {
          random.nextBytes(value);
          db.put("%05d".formatted(i).getBytes(), value);
        }
        db.flush(new FlushOptions());
      }
      // The compaction now takes about eight seconds.
      limiter.setBytesPerSecond(2 << 20);
      var compaction = new CompactRangeOptions();
      if (initialized) compaction.setCanceled(false);
      var result = new FutureTask<>(() -> {
        try {
          db.compactRange(db.getDefaultColumnFamily(), null, null, compaction);
          return "succeeded";
        } catch (RocksDBException e) {
          return "failed with " + e.getStatus().getCode();
        }
      });
      long flushed = limiter.getTotalBytesThrough();
      new Thread(result).start();
      while (limiter.getTotalBytesThrough() == flushed) Thread.sleep(10);
      compaction.setCanceled(true);
      IO.println("%s setCanceled(false): canceled() = %s, the compaction %s, files left in level 0: %s".formatted(
          initialized ? "after" : "without", compaction.canceled(), result.get(), db.getProperty("rocksdb.num-files-at-level0")));
    }
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Cancel.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
without setCanceled(false): canceled() = true, the compaction succeeded, files left in level 0: 0
after setCanceled(false): canceled() = true, the compaction failed with Incomplete, files left in level 0: 2
SEEN
