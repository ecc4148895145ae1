package io.quorate.cli;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.ErrorCode;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.harness.HarnessException;
import io.quorate.harness.text.CliCommandName;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.v1.Failure;
import java.io.Serial;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a command failed. Carries the exit code, the message, and the structured details
 * that are printed with {@code -o json}.
 */
public final class CommandFailure extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final int exitCode;
  private final String message;
  private final String code;
  private final @Nullable RuntimeException source;
  private final transient List<String> explanation;

  /** The JSON of a failure: the error of the HTTP API, and what only the client knows. */
  record Report(
      @JsonUnwrapped Failure failure,
      @Nullable String operationId,
      @Nullable List<String> attempts,
      @JsonUnwrapped @Nullable UnmetConcern concern) {}

  /**
   * A write that was applied without meeting its write concern.
   *
   * @param succeeded whether the comparisons held, if the write is a transaction
   */
  record UnmetConcern(
      long index, List<String> acknowledgedBy, int requiredMembers, @Nullable Boolean succeeded) {}

  private CommandFailure(
      int exitCode,
      String code,
      String message,
      @Nullable RuntimeException source,
      List<String> explanation) {
    super(message);
    this.message = message;
    this.exitCode = exitCode;
    this.code = code;
    this.source = source;
    this.explanation = explanation;
  }

  /** Returns a generic failure with exit code 1, for a command that had no effect. */
  public static CommandFailure failed(String message) {
    return of(ExitCode.FAILED, "FAILED", message);
  }

  /**
   * Returns a failure for a problem that the CLI detected itself, as opposed to an error returned
   * by the cluster.
   *
   * @param code an uppercase error code, in the style of the protocol's error codes
   */
  public static CommandFailure of(int exitCode, String code, String message) {
    return new CommandFailure(exitCode, code, message, null, List.of());
  }

  /** Returns a failure with exit code 2, for invalid arguments or input. */
  public static CommandFailure usage(String message) {
    return of(ExitCode.USAGE, "USAGE", message);
  }

  /** Returns a failure with exit code 1, for a key, document or collection that does not exist. */
  public static CommandFailure notFound(String message) {
    return of(ExitCode.FAILED, "NOT_FOUND", message);
  }

  /**
   * Converts an exception from the client library, deriving the exit code from its outcome and
   * error code.
   */
  public static CommandFailure of(QuorateException e) {
    return of(exitCode(e), e);
  }

  /** Converts an exception thrown by server code that the CLI runs in its own process. */
  static CommandFailure of(RequestException e) {
    var error = e.error();
    var code = error.getCode().name();
    return new CommandFailure(exitCode(code), code, error.getMessage(), e, List.of());
  }

  /**
   * Converts an error from managing a local cluster or from running a drill (a fault-injection
   * test).
   */
  static CommandFailure of(HarnessException e) {
    var message = e.getMessage();
    return switch (e.kind()) {
      case FAILED -> failed(message);
      case REFUSED -> refused(message);
      case UNHEALTHY -> of(ExitCode.UNHEALTHY, "TIMEOUT", message);
      case NOT_READY -> of(ExitCode.UNKNOWN, "TIMEOUT", message);
      case INCOMPLETE -> of(ExitCode.UNKNOWN, "FAILED", message);
    };
  }

  /** Converts an exception from the client library, using the given exit code. */
  public static CommandFailure of(int exitCode, QuorateException e) {
    var failure =
        new CommandFailure(
            exitCode, e.code().name(), String.valueOf(e.getMessage()), e, explain(e));
    failure.initCause(e);
    return failure;
  }

  /**
   * Returns the failure for a command that could not reach any endpoint. The message includes the
   * connection error of each endpoint.
   */
  static CommandFailure unreachable(List<String> endpoints, QuorateException e) {
    var failure = of(e);
    var message =
        "no node responds at %s; set --endpoints or QUORATE_ENDPOINTS to gRPC addresses, or start a local cluster with `%s up`"
            .formatted(String.join(", ", endpoints), CliCommandName.NAME);
    var causes = e.attempts().isEmpty() ? List.of(failure.message) : e.attempts();
    return new CommandFailure(failure.exitCode, failure.code, message, e, causes);
  }

  private static List<String> explain(QuorateException e) {
    return switch (e.outcome()) {
      case UNKNOWN ->
          e.operationId()
              .filter(id -> e.code() != ErrorCode.SESSION_EXPIRED)
              .map(id ->
                  "The outcome is unknown. To resolve it, run: "
                      + CliCommandName.NAME
                      + " resolve "
                      + id)
              .map(List::of)
              .orElse(List.of("The outcome is unknown."));
      case APPLIED -> List.of("The write is committed and will not be undone.");
      case NOT_APPLIED -> List.of();
    };
  }

  /**
   * Returns the exit code for a client exception. Exit codes 2, 3 and 5 guarantee that nothing was
   * applied. They are therefore never returned for a write that may have been applied, whatever its
   * error code is.
   */
  private static int exitCode(QuorateException e) {
    return e.outcome() == Outcome.NOT_APPLIED ? exitCode(e.code().name()) : ExitCode.UNKNOWN;
  }

  /**
   * Maps the name of an error code to an exit code. The client library and the wire protocol use
   * the same error code names.
   */
  private static int exitCode(String errorCode) {
    return switch (errorCode) {
      case "INVALID_ARGUMENT", "TOO_LARGE", "RESULT_TOO_LARGE" -> ExitCode.USAGE;
      case "NOT_LEADER",
          "UNAVAILABLE",
          "OVERLOADED",
          "TIMEOUT",
          "LEADERSHIP_LOST",
          "STALENESS_NOT_MET",
          "DISK_FULL",
          "DATA_CORRUPT" ->
          ExitCode.UNHEALTHY;
      case "REFUSED" -> ExitCode.REFUSED;
      default -> ExitCode.FAILED;
    };
  }

  /** Returns a failure for a command that a safety check rejected before anything was changed. */
  public static CommandFailure refused(String message) {
    return of(ExitCode.REFUSED, "REFUSED", message);
  }

  /**
   * Converts the failure of one write in a command that sends many writes. Exit code 3 (nothing was
   * applied) becomes 4 (outcome unknown) if any of the other writes may have been applied.
   *
   * @param anyApplied whether an earlier write succeeded
   * @param inFlight the remaining writes; this method waits for their outcomes
   */
  public static CommandFailure ofBatch(
      QuorateException e, boolean anyApplied, Stream<? extends CompletableFuture<?>> inFlight) {
    var code = exitCode(e);
    var partial =
        code == ExitCode.UNHEALTHY
            && (anyApplied || inFlight.anyMatch(CommandFailure::mayBeApplied));
    return of(partial ? ExitCode.UNKNOWN : code, e);
  }

  private static boolean mayBeApplied(CompletableFuture<?> write) {
    try {
      var _ = write.join();
      return true;
    } catch (CompletionException e) {
      return !(e.getCause() instanceof QuorateException failure)
          || failure.outcome() != Outcome.NOT_APPLIED;
    }
  }

  /**
   * Returns a copy of this failure with more context. The prefix, such as a file position, is
   * printed before the message, and the hint is printed on a line after the message.
   */
  public CommandFailure withContext(String prefix, String hint) {
    var lines = Stream.concat(explanation.stream(), Stream.of(hint)).toList();
    return new CommandFailure(exitCode, code, prefix + message, source, lines);
  }

  @Override
  public String getMessage() {
    return message;
  }

  public int exitCode() {
    return exitCode;
  }

  /** Prints the failure of a command line to stderr, as one JSON object or as plain text. */
  void report(Terminal terminal, boolean json, String... args) {
    var text = RefusedCommand.complete(message, source, terminal.environment(), args);
    if (json) {
      terminal.err().println(ApiJson.toText(toReport(text)));
    } else {
      terminal.err().println("quorate: " + text);
      explanation.forEach(line -> terminal.err().println("  " + line));
    }
  }

  private Report toReport(String text) {
    if (!(source instanceof QuorateException e)) {
      var outcome = exitCode == ExitCode.UNKNOWN ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
      return new Report(
          new Failure(text, code, outcome.name(), null, null, null, null, null, null),
          null,
          null,
          null);
    }
    var condition = e instanceof PreconditionFailedException failed ? failed : null;
    return new Report(
        new Failure(
            text,
            code,
            e.outcome().name(),
            e.node().orElse(null),
            null,
            condition == null ? null : Long.toString(condition.currentRevision()),
            condition == null ? null : condition.currentVersion(),
            condition == null ? null : Long.toString(condition.observedRevision()),
            null),
        e.operationId().map(OperationId::toString).orElse(null),
        e.attempts().isEmpty() ? null : e.attempts(),
        e instanceof ConcernNotMetException unmet ? unmetConcern(unmet) : null);
  }

  private static UnmetConcern unmetConcern(ConcernNotMetException e) {
    var succeeded =
        e.result().orElse(null) instanceof OpResult.Transaction result
            ? Boolean.valueOf(result.succeeded())
            : null;
    return new UnmetConcern(e.index(), e.acknowledgedBy(), e.requiredMembers(), succeeded);
  }
}
