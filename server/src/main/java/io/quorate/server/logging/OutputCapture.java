package io.quorate.server.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each line of unstructured output as an event, so that a log in JSON format contains nothing
 * but JSON. The lines may contain anything, so debug bundles omit them. Thread-safe.
 */
public final class OutputCapture extends OutputStream {
  static final String LOGGER_PREFIX = "io.quorate.output.";
  private static final int MAX_LINE_BYTES = 16 << 10;

  private static volatile boolean enabled;

  private final Logger logger;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  private OutputCapture(String source) {
    this.logger = LoggerFactory.getLogger(LOGGER_PREFIX + source);
  }

  /** Starts to capture {@link System#err}. */
  static void enable() {
    enabled = true;
    System.setErr(new PrintStream(new OutputCapture("stderr"), true, UTF_8));
  }

  /** Returns whether this process may write to its standard streams only through the log. */
  public static boolean isEnabled() {
    return enabled;
  }

  /**
   * Logs the output of a child process on a background thread, until the stream ends.
   *
   * @param source the last part of the logger's name
   */
  public static void follow(String source, InputStream output) {
    Thread.ofPlatform()
        .daemon()
        .name("quorate-output-" + source)
        .start(() -> {
          try (output;
              var capture = new OutputCapture(source)) {
            output.transferTo(capture);
          } catch (IOException e) {
            // Killing the process closes the stream, so there is no more output.
          }
        });
  }

  @Override
  public synchronized void write(int next) {
    if (next != '\n') {
      line.write(next);
    }
    if (next == '\n' || line.size() >= MAX_LINE_BYTES) {
      logLine();
    }
  }

  @Override
  public synchronized void close() {
    logLine();
  }

  private void logLine() {
    String text = line.toString(UTF_8).stripTrailing();
    line.reset();
    if (!text.isEmpty()) {
      logger.info("{}", text);
    }
  }
}
