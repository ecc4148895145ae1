package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.harness.text.DurationFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.TypeConversionException;

class NumberArgumentsTest {
  private static final List<Class<?>> INTEGERS =
      List.of(int.class, Integer.class, long.class, Long.class);

  @Test
  void everyIntegerAndDurationIsCheckedBeforeItsCommandRuns() {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    assertTrue(check(Main.commandLine(terminal).getCommandSpec()) > 70);
  }

  /** Tries the extreme values of each numeric argument, and returns the number of arguments. */
  private static int check(CommandSpec command) {
    int checked = 0;
    for (var arg : command.args()) {
      var type = arg.auxiliaryTypes()[0];
      if (arg.inherited() || !(INTEGERS.contains(type) || type == Duration.class)) continue;
      var name = arg instanceof OptionSpec option ? option.longestName() : arg.paramLabel();
      var extremes =
          type == Duration.class
              ? List.of("999999999999999999d", "106751991168d", "36501d")
              : new ArrayList<>(List.of("9223372036854775808", "-9223372036854775809"));
      if (type == int.class || type == Integer.class) {
        extremes.addAll(List.of("2147483648", "4294967297"));
      }
      if (type != Duration.class && !name.equals("--seed")) extremes.add("-1");
      for (var value : extremes) {
        var message = NumberArguments.problem(arg, name, value).orElse("accepted " + value);
        assertTrue(
            message.matches(name + " must be from \\S+ to \\S+; found " + value),
            command.qualifiedName() + " " + name + ": " + message);
      }
      checked++;
    }
    for (var subcommand : command.subcommands().values()) {
      checked += check(subcommand.getCommandSpec());
    }
    return checked;
  }

  @ParameterizedTest
  @CsvSource({
    "kv get k --timeout 0s, --timeout must be from 1ms to 1d; found 0s",
    "kv get k --timeout 0.1ms, --timeout must be from 1ms to 1d; found 0.1ms",
    "kv get k --timeout 25h, --timeout must be from 1ms to 1d; found 25h",
    "kv get k --timeout 99999999999999s, --timeout must be from 1ms to 1d; found 99999999999999s",
    "lease grant 32d, TTL must be from 1s to 31d; found 32d",
    "kv scan a --limit 4294967297, --limit must be from 1 to 2147483647; found 4294967297",
    "up --nodes many, is not an integer",
    "up --nodes 99999999999, --nodes must be from 1 to 31; found 99999999999",
    "up --nodes -99999999999, --nodes must be from 1 to 31; found -99999999999",
    "kv put k v --if-version 99999999999999999999, from 0 to 9223372036854775807",
  })
  void anInvalidNumberIsAUsageError(String line, String message) {
    var result = CliResult.of(line.split(" ", -1));
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains(message), result::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "500ms,500",
    "5s,5000",
    "1.5s,1500",
    "1m,60000",
    "2h,7200000",
    "1d,86400000",
    "5S,5000"
  })
  void parsesANumberWithAUnit(String text, long ms) {
    assertEquals(Duration.ofMillis(ms), NumberArguments.duration(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "s", "-5s", "5sec", "1e3s"})
  void rejectsInvalidDurations(String text) {
    assertThrows(TypeConversionException.class, () -> NumberArguments.duration(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"500ms", "5s", "1.5s", "90s", "1m", "2h"})
  void roundTripsThroughText(String text) {
    assertEquals(text, DurationFormat.of(NumberArguments.duration(text)));
  }

  @Test
  void formatsDaysAsHours() {
    assertEquals("48h", DurationFormat.of(Duration.ofDays(2)));
  }
}
