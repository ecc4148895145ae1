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
 * The result of replaying writes that were rolled back in a failover.
 *
 * @param skipped the number of records that the replay skipped
 */
record RollbackReplayResult(Rollback rollback, int skipped) {
  /**
   * Returns the writes in the node's rollback file, or an empty list if the file is on another
   * machine.
   */
  List<WriteAudit.Put> puts() throws IOException {
    var file = Path.of(rollback.file());
    var puts = new ArrayList<WriteAudit.Put>();
    for (var line : Files.isReadable(file) ? Files.readAllLines(file) : List.<String>of()) {
      if (Json.parse(line) instanceof Map<?, ?> write) {
        puts.add(new WriteAudit.Put(write.get("key"), write.get("value")));
      }
    }
    return puts;
  }
}
