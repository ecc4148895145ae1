package io.quorate.harness.os;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/**
 * Tests that {@link LogFile} finds errors in log lines formatted with the server's own Logback
 * configuration.
 */
class LogFileTest {
  private static final List<Pattern> DISK_FULL_ERRORS = List.of(Pattern.compile("space left"));

  @TempDir private Path tempDir;

  @Test
  void reportsTheNodeAndQuotesTheError() throws Exception {
    var error = line(Level.ERROR, "halting: local state differs from the leader's");
    var log = log(line(Level.INFO, "n2 is up"), error, line(Level.WARN, "no majority"));
    assertEquals("n2 logged 1 errors: " + error, failureMessage(log, List.of()));
  }

  @Test
  void allowsOnlyExpectedErrors() throws Exception {
    var expected = line(Level.ERROR, "no space left: this node leaves its group");
    var error = line(Level.ERROR, "a read failed");
    log(line(Level.INFO, "n2 is up"), expected).requireNoErrors("n2", DISK_FULL_ERRORS);
    assertEquals(
        "n2 logged 1 errors: " + error, failureMessage(log(expected, error), DISK_FULL_ERRORS));
  }

  @Test
  void treatsJvmCrashOutputAsAnError() throws Exception {
    for (var error :
        List.of(
            "Exception in thread \"main\" java.lang.NullPointerException",
            "# A fatal error has been detected by the Java Runtime Environment:",
            "Terminating due to java.lang.OutOfMemoryError: Java heap space")) {
      assertEquals("n2 logged 1 errors: " + error, failureMessage(log(error), List.of()));
    }
  }

  private LogFile log(String... lines) throws IOException {
    return new LogFile(Files.write(tempDir.resolve("node.log"), List.of(lines)));
  }

  private static String failureMessage(LogFile log, List<Pattern> allowed) {
    var failure = assertThrows(AssertionError.class, () -> log.requireNoErrors("n2", allowed));
    return String.valueOf(failure.getMessage());
  }

  private static String line(Level level, String message) throws JoranException {
    var context = new LoggerContext();
    var configurator = new JoranConfigurator();
    configurator.setContext(context);
    var layout = LogFileTest.class.getResource("/io/quorate/server/logging/logback.xml");
    configurator.doConfigure(Objects.requireNonNull(layout));
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    var stdout = (OutputStreamAppender<ILoggingEvent>) root.getAppender("STDOUT");
    var event = new LoggingEvent("", root, level, message, null, null);
    return new String(stdout.getEncoder().encode(event), StandardCharsets.UTF_8).strip();
  }
}
