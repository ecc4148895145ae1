package io.quorate.chaos;

import io.quorate.chaos.operator.SimulatedOperatorSession;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs random sessions that simulate operator mistakes: {@code chaos-tests/lab/operators
 * [--sessions 40] [--seed N] [--length 8] [--steps a,b]}. Session {@code i} uses the seed {@code N
 * + i}. The run continues after a failed session and lists all failures at the end.
 */
public final class OperatorSessionRunner {
  private static final List<String> OPTIONS =
      List.of("--sessions", "--seed", "--length", "--steps");

  private OperatorSessionRunner() {}

  /**
   * Runs the simulated operator sessions. Exits with status 1 if a session failed, or 2 if the
   * arguments are invalid.
   */
  public static void main(String[] arguments) {
    var options = ScriptOptionParser.parse(arguments, OPTIONS);
    var seed = Long.parseLong(options.getOrDefault("--seed", Long.toString(TestSeed.value())));
    var sessions = Integer.parseInt(options.getOrDefault("--sessions", "40"));
    var length = Integer.parseInt(options.getOrDefault("--length", "8"));
    var failures = new ArrayList<String>();
    for (var i = 0; i < sessions; i++) {
      var session = SimulatedOperatorSession.random(seed + i, length);
      if (options.containsKey("--steps")) {
        session = session.with(List.of(options.get("--steps").split(",")));
      }
      try {
        session.run();
      } catch (Exception | AssertionError e) {
        e.printStackTrace();
        failures.add("--seed " + (seed + i) + " --sessions 1: " + e.getMessage());
      }
    }
    TestLog.line("%d sessions, %d failed", sessions, failures.size());
    failures.forEach(failure -> TestLog.line("%s", failure));
    System.exit(failures.isEmpty() ? 0 : 1);
  }
}
