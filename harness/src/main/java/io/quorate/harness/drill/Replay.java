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
 * Writes that the cluster went on without, written again.
 *
 * @param left the number of records that replay skipped
 */
record Replay(Rollback rollback, int left) {
  /** As the file on the node has them; none if that is on another machine. */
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
