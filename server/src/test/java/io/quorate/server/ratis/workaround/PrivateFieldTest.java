package io.quorate.server.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Detects a Ratis upgrade that changes the internals on which the workarounds rely. */
class PrivateFieldTest {
  private static final String ADVICE =
      "; adapt or remove its users (see docs/development/design/ratis-workarounds.md)";

  @ParameterizedTest
  @EnumSource
  void ratisHasTheFieldWithTheExpectedType(PrivateField expected) {
    Field field =
        assertDoesNotThrow(expected::field, "PrivateField." + expected + " is gone" + ADVICE);
    assertEquals(
        expected.type,
        field.getGenericType().getTypeName().replaceAll("[\\w.$]+[.$]", ""),
        "the type of " + field + " has changed" + ADVICE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"WriteLog", "FinalizeLogSegment", "TruncateLog", "PurgeLog"})
  void ratisHasTheLogTaskThatDurableLogQueueRecognizesByName(String task) {
    String name = "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker$" + task;
    assertDoesNotThrow(() -> Class.forName(name), name + " is gone" + ADVICE);
  }

  @Test
  void noOtherClassBypassesAccessChecks() throws IOException {
    var bypass = Pattern.compile("[sS]etAccessible|privateLookupIn|misc\\.Unsafe");
    List<String> found = new ArrayList<>();
    for (String sources : List.of("src/main/java", "../ratis-statemachine/src/main/java")) {
      try (var files = Files.walk(Path.of(sources))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String code = Files.readString(file);
          // The HTTP routes use reflection on their own records.
          boolean exempt = code.contains("RecordComponent") && !code.contains("org.apache.ratis");
          if (bypass.matcher(code).find() && !exempt) {
            found.add(file.getFileName().toString());
          }
        }
      }
    }
    assertEquals(
        List.of("PrivateField.java"),
        found,
        "add a constant to PrivateField instead, so that this test covers the field");
  }
}
