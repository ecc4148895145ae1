package io.quorate.harness.drill;

import io.quorate.client.Rollback;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The result of reapplying the writes that a failover rolled back.
 *
 * @param skipped the number of keys and documents that were not restored, for example because they
 *     have been overwritten since
 */
record RollbackReplayResult(Rollback rollback, int skipped) {
  /**
   * Returns the rolled-back writes that the former primary saved to its rollback file. Returns an
   * empty list if that file is on another machine.
   */
  List<WriteAudit.Put> puts() throws IOException {
    var file = Path.of(rollback.file());
    var puts = new ArrayList<WriteAudit.Put>();
    for (var line : Files.isReadable(file) ? Files.readAllLines(file) : List.<String>of()) {
      if (Json.parse(line) instanceof Map<?, ?> write && write.get("value") != null) {
        puts.add(new WriteAudit.Put(write.get("key"), write.get("value")));
      }
    }
    return puts;
  }
}
