package io.quorate.bench.measurement;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that only results are written to standard output. */
class ProgressLogTest {
  private final PrintStream output = System.out;
  private final PrintStream error = System.err;
  private final ByteArrayOutputStream stdout = new ByteArrayOutputStream();
  private final ByteArrayOutputStream stderr = new ByteArrayOutputStream();

  @BeforeEach
  void captureStreams() {
    System.setOut(new PrintStream(stdout, true, UTF_8));
    System.setErr(new PrintStream(stderr, true, UTF_8));
  }

  @AfterEach
  void restore() {
    System.setOut(output);
    System.setErr(error);
  }

  @Test
  void redirectsOtherOutputToStandardError() {
    var results = ProgressLog.reserveStdout();
    System.out.print("a client's log");
    results.print("a table");
    assertEquals("a table", stdout.toString(UTF_8));
    assertEquals("a client's log", stderr.toString(UTF_8));
  }
}
