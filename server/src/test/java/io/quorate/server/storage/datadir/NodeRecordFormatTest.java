package io.quorate.server.storage.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * Guards the field names in {@code node.json}. They are derived from record components, so renaming
 * a component would change the disk format.
 */
class NodeRecordFormatTest {
  @Test
  void roundTripsEveryField() throws IOException {
    String stored =
        """
        {
          "node_id": "id-1", "cluster": "shop", "name": "n1",
          "created": "2026-12-26T18:05:32Z", "previous_id": "id-0",
          "group": {
            "group_id": "group", "epoch": 3,
            "peers": [{"id": "id-1", "name": "n1", "grpc": "host:7400", "raft": "host:7401",
                       "http": "host:7402", "voter": true}],
            "history": {
              "id": "epoch-3",
              "ancestors": [{"id": "epoch-2", "epoch": 2, "last_term": 7, "last_index": 30,
                             "forced": true, "restored": true}],
              "initial_set": {"primary": "id-1", "members": ["id-1"], "write_quorum": 1, "mode": "async",
                           "sync_quorum": 1, "forced": true, "epoch": 3, "elected": true},
              "previous_sets": [{"primary": "id-0", "members": ["id-0"], "write_quorum": 1, "mode": "consensus",
                          "sync_quorum": 1, "forced": false, "epoch": 2, "elected": true}],
              "restored": true
            }
          },
          "previous_group": {"group_id": "group", "epoch": 1, "peers": []},
          "promised": {"epoch": 4, "id": "epoch-4"}
        }
        """;
    byte[] written = NodeIdentityRecord.parse(stored.getBytes(UTF_8), "node.json").toJson();
    var json = new ObjectMapper();
    assertEquals(json.readTree(stored), json.readTree(written));
  }
}
