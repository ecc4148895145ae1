package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.proto.v1.Transaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TxnCommandTest {
  private static Transaction parse(String json) {
    return TxnCommand.parse("t.json", json.replace('\'', '"').getBytes(UTF_8));
  }

  @Test
  void parsesComparisonsAndOperations() throws Exception {
    var json =
        """
        {"compares": [
           {"key": "a", "version": 3},
           {"key": "b", "create_revision": "7", "relation": "!="},
           {"key": "c", "revision": "1800000000000000001", "relation": "<"},
           {"key": "d", "lease_id": 0, "relation": ">"},
           {"key": "e", "value": "x"},
           {"key_base64": "/w==", "value_base64": "AA=="},
           {"key": "f", "exists": false}],
         "then": [
           {"put": {"key": "a", "value": "1", "lease_id": 5, "return_previous": true}},
           {"put": {"key": "a", "value": "1", "ttl_ms": 250}},
           {"delete": {"key": "b"}},
           {"delete_range": {"start": "a", "end": "b", "limit": 10}},
           {"delete_range": {"prefix": "p"}},
           {"get": {"key": "c"}}],
         "otherwise": []}
        """;
    var expected =
        """
        compares { key: 'a' relation: EQUAL version: 3 }
        compares { key: 'b' relation: NOT_EQUAL create_revision: 7 }
        compares { key: 'c' relation: LESS revision: 1800000000000000001 }
        compares { key: 'd' relation: GREATER lease_id: 0 }
        compares { key: 'e' relation: EQUAL value: 'x' }
        compares { key: '\\xff' relation: EQUAL value: '\\x00' }
        compares { key: 'f' relation: EQUAL exists: false }
        then { put { key: 'a' value: '1' lease_id: 5 return_previous: true } }
        then { put { key: 'a' value: '1' ttl_ms: 250 } }
        then { delete { key: 'b' } }
        then { delete_range { start: 'a' end: 'b' limit: 10 } }
        then { delete_range { start: 'p' end: 'q' } }
        then { get { key: 'c' } }
        """;
    assertEquals(TextFormat.parse(expected, Transaction.class), parse(json));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                  | a transaction must be a JSON object
          []                                                  | a transaction must be a JSON object
          {'than': []}                                        | unknown field "than"
          {'then': {}}                                        | "then" must be a list
          {'then': [{}]}                                      | one of put, delete
          {'then': [{'put': {'key': 'a'}}]}                   | "value" is missing
          {'then': [{'put': {'key': 1}}]}                     | "key" must be a string
          {'then': [{'put': {'value': 'a'}}]}                 | "key" is missing
          {'then': [{'get': {'key': 'a'}, 'delete': {}}]}     | exactly one of put
          {'compares': [{'key': 'a'}]}                         | exactly one of revision
          {'compares': [{'key': 'a', 'version': -1}]}          | from 0
          {'compares': [{'key': 'a', 'lease_id': 1, 'relation': '=='}]} | must be =, !=
          {'compares': [{'key': 'a', 'lease_id': 1, 'value': ''}]}| exactly one of revision
          {'compares': [{'key': 'a', 'end': 'b', 'lease_id': 1}]} | cannot be combined with "key"
          {'compares': [{'exists': true}]}                     | "key" is missing
          {'then': [{'get_range': {'limit': 0}}]}             | limit must be from 1
          {'then': [{'transaction': {'otherwise': [null]}}]}       | must not contain null
          {'then': [], 'then': []}                            | Duplicate field
          {'then': [] } x                                     | Unrecognized token
          {'then': [                                          | end-of-input
          """)
  void rejectsAnInvalidTransaction(String json, String message) {
    var failure = assertThrows(CommandFailure.class, () -> parse(json));
    assertEquals(ExitCode.USAGE, failure.exitCode());
    assertTrue(failure.getMessage().startsWith("t.json:"), failure.getMessage());
    assertTrue(failure.getMessage().contains(message), failure.getMessage());
  }

  @Test
  void reportsTheLineInMultilineInput() {
    var failure = assertThrows(CommandFailure.class, () -> parse("{\n'then': [\n{'pat': 1}]}"));
    assertTrue(failure.getMessage().startsWith("t.json:3: "), failure.getMessage());
  }
}
