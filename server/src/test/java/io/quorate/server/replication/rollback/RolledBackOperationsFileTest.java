package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.Operation;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class RolledBackOperationsFileTest {
  @Test
  void describesAnOperationByTheFieldsOfItsMessage() throws IOException {
    String operation =
        """
        transaction {
          compares { key: 'a' relation: LESS version: 2 }
          then { put { key: 'a' value: '\\377' ttl_ms: 5 } }
          otherwise {
            update_documents {
              collection: 'c' ids: 'd' set { fields { name: 'n' value { integer: 1 } } }
            }
          }
        }
        """;
    String expected =
        """
        {"operation": "transaction",
         "compares": [{"key": "a", "relation": "LESS", "version": 2}],
         "then": [{"operation": "put", "key": "a", "value_base64": "/w==", "ttl_ms": 5}],
         "otherwise": [
           {"operation": "update_documents", "collection": "c", "ids": ["d"], "set": {"n": 1}}]}
        """;
    var json = new ObjectMapper();
    var found = RolledBackOperationsFile.describe(TextFormat.parse(operation, Operation.class));
    assertEquals(json.readTree(expected), json.readTree(json.writeValueAsString(found)));
  }
}
