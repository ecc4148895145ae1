package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.cli.FakeCluster.CliResult;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Checks that commands reject empty arguments, which usually come from an unset shell variable. */
class EmptyArgumentTest {
  /**
   * The arguments that may safely be empty. Storing an empty value is valid, and an empty prefix is
   * harmless in commands that only read.
   */
  private static final Set<String> MAY_BE_EMPTY =
      Set.of("kv put VALUE", "kv scan PREFIX", "kv export --prefix");

  private static FakeCluster cluster;

  @BeforeAll
  static void open() {
    cluster = new FakeCluster();
    for (var key : List.of("a", "b", "c")) cluster.run("kv", "put", key, "v");
  }

  @AfterAll
  static void close() {
    cluster.close();
  }

  private static long keys() {
    return cluster.store().range(ByteString.EMPTY, ByteString.EMPTY).stream()
        .filter(record -> !record.getKey().toStringUtf8().equals("x"))
        .count();
  }

  /**
   * An option or parameter that takes a value, with a command line in which that value is empty.
   */
  record Argument(String name, List<String> line) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Argument> arguments() {
    return MainTest.commands()
        .flatMap(command -> {
          var spec = command.getCommandSpec();
          return spec.args().stream()
              .filter(arg -> arg.arity().max() > 0)
              // Global options behave alike everywhere, so one command covers them.
              .filter(arg -> !arg.inherited() || spec.qualifiedName().equals("quorate kv delete"))
              .map(arg -> new Argument(name(spec, arg), line(spec, arg)))
              // An empty prefix watches all keys, so that command would never return.
              .filter(argument -> !argument.name().equals("watch PREFIX"));
        });
  }

  private static String name(CommandSpec command, ArgSpec arg) {
    var last = arg instanceof OptionSpec option ? option.longestName() : arg.paramLabel();
    return command.qualifiedName().substring("quorate ".length()) + " " + last;
  }

  /**
   * Returns a command line in which the given argument is empty and every required positional
   * parameter has a sample value.
   */
  private static List<String> line(CommandSpec command, ArgSpec empty) {
    var line = new ArrayList<>(List.of(command.qualifiedName().split(" ", -1)));
    line.removeFirst();
    if (empty instanceof OptionSpec option) line.addAll(List.of(option.longestName(), ""));
    var last = empty instanceof PositionalParamSpec position ? position.index().min() : -1;
    for (var position : command.positionalParameters()) {
      if (position.equals(empty)) line.add("");
      else if (position.required() || position.index().min() < last) line.add(sample(position));
    }
    return line;
  }

  private static String sample(ArgSpec arg) {
    var type = arg.type();
    if (type.equals(Duration.class)) return "5s";
    return type.equals(long.class) || type.equals(int.class) ? "1" : "x";
  }

  @ParameterizedTest
  @MethodSource("arguments")
  void rejectsAnEmptyArgument(Argument argument) {
    var result = cluster.run(argument.line().toArray(String[]::new));
    if (MAY_BE_EMPTY.contains(argument.name())) {
      assertEquals(ExitCode.OK, result.code(), result::toString);
    } else {
      assertEquals(ExitCode.USAGE, result.code(), result::toString);
      assertEquals("", result.out());
    }
    assertEquals(3, keys());
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv delete", "kv delete a --end", "kv delete --prefix", "node remove"})
  void rejectsAMissingArgument(String line) {
    var result = cluster.run(line.split(" ", -1));
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertEquals(3, keys());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"prefix\":\"\"}",
        "{\"prefix_base64\":\"\"}",
        "{\"start\":\"\"}",
        "{\"start\":\"a\",\"end\":\"\"}"
      })
  void rejectsEmptyRangeBoundsInATransaction(String range) {
    var text = "{\"then\":[{\"delete_range\":%s}]}".formatted(range);
    var result = cluster.run(text.getBytes(StandardCharsets.UTF_8), "txn", "-");
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("empty"), result::toString);
    assertEquals(3, keys());
  }

  @Test
  void rejectsAnEmptyEndpointsVariable() {
    var result = CliResult.of(Map.of("QUORATE_ENDPOINTS", ""), new byte[0], "kv", "get", "a");
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("QUORATE_ENDPOINTS is empty"), result::toString);
    assertEquals(
        ExitCode.OK, CliResult.of(Map.of("QUORATE_ENDPOINTS", ""), new byte[0], "version").code());
  }

  @Test
  void deletingAllKeysRequiresAnExplicitOptionAndConfirmation() {
    try (var other = new FakeCluster()) {
      for (var key : List.of("a", "b", "c")) other.run("kv", "put", key, "v");
      var rejected = other.run("kv", "delete", "--all");
      assertEquals(ExitCode.REFUSED, rejected.code(), rejected::toString);
      assertTrue(rejected.err().contains("--yes"), rejected::toString);
      assertEquals(3, other.run("kv", "scan").out().lines().count());
      assertEquals(ExitCode.USAGE, other.run("kv", "delete", "a", "--all", "--yes").code());
      assertEquals(ExitCode.OK, other.run("kv", "delete", "b", "--unbounded", "-o", "json").code());
      assertEquals("a\tv\n", other.run("kv", "scan").out());
      assertEquals(ExitCode.OK, other.run("kv", "delete", "--all", "--yes").code());
      assertEquals("", other.run("kv", "scan").out());
    }
  }
}
