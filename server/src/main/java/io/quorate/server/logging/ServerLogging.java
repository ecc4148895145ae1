package io.quorate.server.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.common.base.Ascii;
import io.quorate.server.config.LogFormat;
import io.quorate.server.config.LogLevel;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Objects;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adapts the Logback configuration of a standalone server to the node's settings. */
public final class ServerLogging {
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private ServerLogging() {}

  /**
   * Selects the format of standard output, and starts to record {@link RecentLogs}. Call this once,
   * before the node starts.
   *
   * @param node the name of the node, or null if it is unknown
   */
  public static void install(LogFormat format, @Nullable String node) {
    // gRPC uses java.util.logging and prints a stack trace for every unreachable peer. Quorate
    // reports the same event in a single line.
    LogManager.getLogManager().reset();
    java.util.logging.Logger.getLogger("").setLevel(Level.SEVERE);
    java.util.logging.Logger.getLogger("").addHandler(new JdkLogHandler());

    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
      return;
    }
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    if (format == LogFormat.JSON) {
      var encoder = new JsonLineEncoder(node);
      encoder.setContext(context);
      encoder.start();
      for (var appenders = root.iteratorForAppenders(); appenders.hasNext(); ) {
        if (appenders.next() instanceof ConsoleAppender<ILoggingEvent> console
            && console.getTarget().equals("System.out")) {
          console.setEncoder(encoder);
          OutputCapture.enable();
        }
      }
    }
    var recorder = new RedactingAppender(RecentLogs.createForProcess(), node);
    recorder.setContext(context);
    recorder.start();
    root.addAppender(recorder);
    ProcessLogLevel.enable();
  }

  /** Libraries never log below WARN, because they would log requests and their credentials. */
  static void setLevel(LogLevel level) {
    LogLevel libraries = level == LogLevel.ERROR ? LogLevel.ERROR : LogLevel.WARN;
    setLevel("io.quorate", level);
    setLevel("org.apache.ratis", libraries);
    setLevel(Logger.ROOT_LOGGER_NAME, libraries);
  }

  private static void setLevel(String logger, LogLevel level) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.getLogger(logger).setLevel(ch.qos.logback.classic.Level.valueOf(level.name()));
  }

  private static LogEvent convert(
      ILoggingEvent event, @Nullable String node, String message, @Nullable String stackTrace) {
    return new LogEvent(
        TIME.format(event.getInstant()),
        event.getLevel().toString(),
        event.getLoggerName(),
        event.getThreadName(),
        node,
        message,
        stackTrace);
  }

  /** Writes each event as a JSON object on one line. */
  static final class JsonLineEncoder extends EncoderBase<ILoggingEvent> {
    private final @Nullable String node;

    JsonLineEncoder(@Nullable String node) {
      this.node = node;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
      IThrowableProxy failure = event.getThrowableProxy();
      String stackTrace = failure == null ? null : ThrowableProxyUtil.asString(failure);
      String message = String.valueOf(event.getFormattedMessage());
      return (convert(event, node, message, stackTrace).toJson() + "\n").getBytes(UTF_8);
    }

    @Override
    public byte[] headerBytes() {
      return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
      return new byte[0];
    }
  }

  /** Records events without their secrets and user data. */
  static final class RedactingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final int MAX_MESSAGE_LENGTH = 4 << 10;
    private static final int MAX_STACK_TRACE_LENGTH = 32 << 10;

    private final RecentLogs logs;
    private final @Nullable String node;

    RedactingAppender(RecentLogs logs, @Nullable String node) {
      this.logs = logs;
      this.node = node;
    }

    @Override
    protected void append(ILoggingEvent event) {
      String logger = event.getLoggerName();
      if (logger.startsWith(OutputCapture.LOGGER_PREFIX)) {
        return;
      }
      // Ratis sees log entries only as opaque bytes. Other libraries may log requests, such as a
      // URL that contains a key, so their messages are recorded without arguments.
      boolean keepArguments =
          logger.startsWith("io.quorate.") || logger.startsWith("org.apache.ratis.");
      String message =
          Redactor.redact(
              String.valueOf(keepArguments ? event.getFormattedMessage() : event.getMessage()));
      String stackTrace =
          event.getThrowableProxy() instanceof ThrowableProxy failure
              ? Ascii.truncate(
                  Redactor.stackTrace(failure.getThrowable()), MAX_STACK_TRACE_LENGTH, "...")
              : null;
      logs.add(
          convert(event, node, Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."), stackTrace));
    }
  }

  /**
   * Forwards the records of java.util.logging. They become warnings, because the level ERROR is
   * reserved for the documented events on which an operator should act.
   */
  private static final class JdkLogHandler extends Handler {
    @Override
    public void publish(LogRecord record) {
      LoggerFactory.getLogger(Objects.requireNonNullElse(record.getLoggerName(), "jdk"))
          .atWarn()
          .setCause(record.getThrown())
          .log("{}", new SimpleFormatter().formatMessage(record));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
