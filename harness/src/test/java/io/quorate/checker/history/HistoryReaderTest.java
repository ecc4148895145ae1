package io.quorate.checker.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.history.Version;
import io.quorate.json.Json;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryReaderTest {
  private static final String INVOKE =
      "{\"process\":1,\"type\":\"invoke\",\"f\":\"write\",\"key\":\"a\",\"value\":\"x\",\"time\":5}\n";
  private static final String OK =
      "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"value\":\"x\",\"time\":7}\n";

  private static List<Operation> read(String text) throws IOException {
    var operations = new ArrayList<Operation>();
    HistoryReader.read(
        new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)), "f", operations::add);
    return operations;
  }

  @Test
  void anInvocationAndItsCompletionAreOneOperation() throws IOException {
    var operation = read(INVOKE + OK).get(0);
    assertEquals(Outcome.OK, operation.outcome());
    assertEquals(List.of(5L, 7L), List.of(operation.invokedAt(), operation.returnedAt()));
    assertEquals(List.of(1L, 2L), List.of(operation.invokeLine(), operation.returnLine()));
    assertEquals("x", operation.argument());
    assertEquals(OperationDetails.NONE, operation.details());
  }

  @Test
  void treatsAnUncompletedOperationAsIndeterminate() throws IOException {
    var operation = read(INVOKE).get(0);
    assertEquals(Outcome.INFO, operation.outcome());
    assertEquals(Long.MAX_VALUE, operation.returnedAt());
  }

  @Test
  void unknownFieldsFunctionsAndBlankLinesAreIgnored() throws IOException {
    var operations =
        read(
            """

            {"index":3,"process":1,"type":"invoke","f":"nemesis","more":{"a":[1]},"time":5}\r

            """);
    assertEquals("nemesis", operations.get(0).f());
    assertNull(operations.get(0).key());
  }

  @Test
  void readsOptionalFieldsFromInvocationAndCompletion() throws IOException {
    var details =
        read(INVOKE.replace("\"time\"", "\"session\":\"s\",\"expected\":2,\"version\":1,\"time\"")
                + OK.replace("\"time\"", "\"version\":[12,3],\"node\":\"n1\",\"time\""))
            .get(0)
            .details();
    assertEquals(new Version(12, 3), details.version());
    assertEquals(new Version(0, 2), details.expected());
    assertEquals("s", details.session());
    assertEquals("n1", details.node());
  }

  @Test
  void valuesMayBeAnyJson() throws IOException {
    var json = "{\"a\":[1,-2.5,true,null,\"\\u00e9\\n\\\"\"],\"b\":{}}";
    var value = read(INVOKE.replace("\"x\"", json)).get(0).argument();
    assertTrue(value instanceof Map);
    assertEquals(json.replace("\\u00e9", "é"), Json.text(value));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "{\"process\":1                                                        | not JSON, column"
            + " 13: Unexpected end-of-input: expected close marker for Object; the last line is"
            + " unterminated",
        "hello                                                                 | not JSON, column"
            + " 1: Unrecognized token 'hello'",
        "[1]                                                                   | expected a JSON"
            + " object, found [1]",
        "{\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":9}            | the field"
            + " \"process\" is missing",
        "{\"process\":1,\"f\":\"write\",\"key\":\"a\",\"time\":9}              | the field \"type\""
            + " is missing",
        "{\"process\":1,\"type\":\"ok\",\"key\":\"a\",\"time\":9}              | the field \"f\" is"
            + " missing",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"time\":9}            | a write needs a"
            + " \"key\"",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\"}         | the field \"time\""
            + " is missing",
        "{\"process\":\"1\",\"type\":\"ok\",\"f\":\"w\",\"time\":9}            | \"process\" must"
            + " be an integer; found \"1\"",
        "{\"process\":1,\"type\":\"done\",\"f\":\"w\",\"time\":9}              | \"type\" must be"
            + " invoke, ok, fail or info; found \"done\"",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":7,\"time\":9}  | \"key\" must be a"
            + " string or null; found 7",
        "{\"process\":2,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":9} | ok without an"
            + " invoke: process 2 has no pending operation",
        "{\"process\":1,\"type\":\"invoke\",\"f\":\"read\",\"key\":\"a\",\"time\":9} | process 1"
            + " invokes a read while its write on line 1 is pending",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":4} | time goes"
            + " backwards for process 1: 4 after 5 on line 1",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"b\",\"time\":9} | process 1"
            + " completes write \"b\", but invoked write \"a\" on line 1",
        "{\"process\":3,\"type\":\"invoke\",\"f\":\"write\",\"key\":\"b\",\"time\":9} | a write"
            + " needs a \"value\"",
        "{\"process\":3,\"type\":\"invoke\",\"f\":\"cas\",\"key\":\"b\",\"value\":1,\"time\":9} |"
            + " the value of a cas must be [from,to]",
        "{\"process\":3,\"type\":\"invoke\",\"f\":\"txn\",\"value\":[[\"w\",1,2]],\"time\":9} | a"
            + " txn must be a list of",
        "{\"process\":3,\"type\":\"invoke\",\"f\":\"add\",\"key\":\"b\",\"value\":\"1\",\"time\":9}"
            + " | the value of an add must be an integer",
        "{\"process\":3,\"type\":\"invoke\",\"f\":\"delete_range\",\"value\":[\"a\"],\"time\":9} |"
            + " the value of a delete_range must be [start,end]",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":9,\"version\":\"1\"}"
            + " | \"version\" must be an integer or [generation,number]",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":9,\"expected\":[1]}"
            + " | \"expected\" must be an integer or [generation,number]; found [1]",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":9,\"expected\":0} |"
            + " \"expected\" must be at least 1 (use a cas from null to expect an absent key);"
            + " found 0",
        "{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"key\":\"a\",\"time\":99999999999999999999}"
            + " | not JSON, column 75: Numeric value (99999999999999999999) out of range of long",
      })
  void reportsAMalformedLineWithItsNumber(String line, String reason) {
    var failure = assertThrows(MalformedHistoryException.class, () -> read(INVOKE + "\n" + line));
    assertEquals(3, failure.line());
    assertTrue(
        String.valueOf(failure.getMessage()).startsWith("f, line 3: " + reason), failure::toString);
  }

  @Test
  void rejectsInvalidUtf8() {
    var bytes = (INVOKE + "{\"f\":\"é\"}").getBytes(StandardCharsets.ISO_8859_1);
    var failure =
        assertThrows(
            MalformedHistoryException.class,
            () -> HistoryReader.read(new ByteArrayInputStream(bytes), "f", each -> {}));
    assertEquals(2, failure.line());
  }

  @Test
  void suggestsRemovingATruncatedLastLine() {
    var failure =
        assertThrows(MalformedHistoryException.class, () -> read(INVOKE + OK.substring(0, 20)));
    assertTrue(String.valueOf(failure.getMessage()).contains("remove it"), failure::toString);
  }

  @Test
  void expandsARangeDeleteUsingByteOrder() throws IOException {
    var history =
        History.of(
            read(
                INVOKE
                    + INVOKE.replace("\"a\"", "\"0xff\"").replace(":1,", ":2,")
                    + INVOKE.replace("\"a\"", "\"c\"").replace(":1,", ":3,")
                    + "{\"process\":4,\"type\":\"invoke\",\"f\":\"delete_range\",\"value\":[\"b\",\"\"],\"time\":9}\n"));
    var byKey = history.byKey();
    assertEquals(1, byKey.getOrDefault("a", List.of()).size());
    assertEquals(2, byKey.getOrDefault("0xff", List.of()).size());
    assertEquals(2, byKey.getOrDefault("c", List.of()).size());
  }
}
