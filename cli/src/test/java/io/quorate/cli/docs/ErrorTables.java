package io.quorate.cli.docs;

import static java.util.stream.Collectors.joining;

import io.quorate.cli.CommandFailure;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Error;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates the table of error codes in docs/reference/errors.md. Also scans the server's source
 * code for messages logged at ERROR level.
 */
public final class ErrorTables {
  private static final Path ROOT = Path.of("..");
  private static final String CLIENT_MAPPING = "io.quorate.client.internal.ErrorMapper";
  private static final String HTTP_MAPPING = "io.quorate.server.http.HttpErrors";

  /** Matches the comment (group 1) and the name (group 2) of an enum value in a proto file. */
  private static final Pattern CODE = Pattern.compile("((?: +//.*\n)+) +([A-Z_]+) = [1-9]\\d*;");

  private static final Pattern OUTCOME = Pattern.compile("NOT_APPLIED|APPLIED|UNKNOWN");

  /**
   * Matches a call that logs an error. Group 1 is the logger variable. Group 2 is the string
   * literal that starts the message, or null if there is none.
   */
  private static final Pattern CALL =
      Pattern.compile("\\b(LOG|log)\\s*\\.error\\(\\s*(?:\"([^\"]*)\")?");

  /**
   * Matches the logger (group 1) and the message (group 2) of a row in a table of logged errors.
   */
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (`[A-Z]\\w+`) (\\| `[a-z][^|]*)");

  /**
   * A message that a node logs at ERROR level.
   *
   * @param logger the name of the logger, or an empty string if the class has no logger of its own
   * @param message the start of the message, with … in place of each value
   */
  public record Logged(String logger, String message) {}

  private ErrorTables() {}

  /**
   * Returns a Markdown table of the error codes in error.proto, which shows how each API reports
   * them.
   */
  public static String codes() throws IOException {
    var proto = Files.readString(ROOT.resolve("proto/src/main/proto/quorate/v1/error.proto"));
    var start = proto.indexOf("enum ErrorCode");
    var rows =
        CODE.matcher(proto.substring(start, proto.indexOf('}', start)))
            .results()
            .map(code -> row(code.group(2), code.group(1).replaceAll("\\s*//\\s*", " ").strip()))
            .toList();
    return ReferencePage.table(
        rows,
        "Code",
        "Meaning",
        "Outcome",
        "Java exception",
        "gRPC status",
        "HTTP status",
        "Exit code");
  }

  private static List<String> row(String name, String comment) {
    var parts = comment.split(" Outcome: ", 2);
    if (parts.length < 2) throw new AssertionError("the comment of " + name + " has no outcome");
    var outcome = parts[1].replaceFirst("\\.$", "");
    var outcomes =
        OUTCOME.matcher(outcome).results().map(match -> Outcome.valueOf(match.group())).toList();
    var code = io.quorate.proto.v1.ErrorCode.valueOf(name);
    return List.of(
        "`" + name + "`",
        parts[0],
        OUTCOME.matcher(outcome).replaceAll("`$0`"),
        distinct(outcomes, it -> "`" + exception(code, it).getClass().getSimpleName() + "`"),
        distinct(
            outcomes,
            it -> "`" + GrpcErrorMapper.toStatus(error(code, it)).getStatus().getCode() + "`"),
        distinct(outcomes, it -> call(HTTP_MAPPING, "status", error(code, it))),
        distinct(outcomes, it -> CommandFailure.of(exception(code, it)).exitCode()));
  }

  private static String distinct(List<Outcome> outcomes, Function<Outcome, Object> cell) {
    return outcomes.stream().map(cell).map(String::valueOf).distinct().collect(joining(" or "));
  }

  private static Error error(io.quorate.proto.v1.ErrorCode code, Outcome outcome) {
    return Error.newBuilder()
        .setCode(code)
        .setOutcome(io.quorate.proto.v1.Outcome.valueOf(outcome.name()))
        .build();
  }

  private static QuorateException exception(io.quorate.proto.v1.ErrorCode code, Outcome outcome) {
    var details = ErrorDetails.of((ErrorCode) call(CLIENT_MAPPING, "code", code), outcome, "");
    return (QuorateException) call(CLIENT_MAPPING, "exception", details);
  }

  /** Calls a non-public static method of another module by reflection. */
  private static Object call(String className, String name, Object argument) {
    try {
      var type = argument instanceof ErrorDetails ? ErrorDetails.class : argument.getClass();
      var method = Class.forName(className).getDeclaredMethod(name, type);
      method.setAccessible(true);
      return method.invoke(null, argument);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot call " + className + "." + name, e);
    }
  }

  /** Scans the server's source code and returns every message that is logged at ERROR level. */
  public static List<Logged> logged() throws IOException {
    var errors = new ArrayList<Logged>();
    for (var module : List.of("server", "ratis-statemachine")) {
      try (var paths = Files.walk(ROOT.resolve(module).resolve("src/main/java"))) {
        for (var file : paths.filter(Files::isRegularFile).sorted().toList()) {
          var className = file.getFileName().toString().replace(".java", "");
          for (var call : CALL.matcher(Files.readString(file)).results().toList()) {
            var message = call.group(2);
            errors.add(
                new Logged(
                    call.group(1).equals("LOG") ? className : "",
                    message == null ? file + ": no literal" : message.replace("{}", "…")));
          }
        }
      }
    }
    return errors;
  }

  /**
   * Updates the logger names in the page's hand-written tables of ERROR log messages, so that they
   * match the source code.
   */
  public static String withCurrentLoggers(String page, List<Logged> errors) {
    return ROW.matcher(page)
        .replaceAll(row -> {
          var logger =
              errors.stream()
                  .filter(error -> !error.logger().isEmpty())
                  .filter(error -> row.group(2).startsWith("| `" + error.message()))
                  .map(error -> "`" + error.logger() + "`")
                  .findFirst()
                  .orElse(row.group(1));
          return Matcher.quoteReplacement("| " + logger + " " + row.group(2));
        });
  }
}
