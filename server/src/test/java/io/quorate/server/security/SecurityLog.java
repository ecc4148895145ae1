package io.quorate.server.security;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.slf4j.LoggerFactory;

/** Records the log messages of this package until it is closed. */
public final class SecurityLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private final Logger logger;
  private final List<String> messages = new CopyOnWriteArrayList<>();

  public SecurityLog() {
    logger = (Logger) LoggerFactory.getLogger(SecurityLog.class.getPackageName());
    start();
    logger.addAppender(this);
  }

  public static ConditionFactory await() {
    return Awaitility.await()
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofSeconds(30));
  }

  @Override
  protected void append(ILoggingEvent event) {
    messages.add(event.getFormattedMessage());
  }

  public List<String> containing(String text) {
    return messages.stream().filter(message -> message.contains(text)).toList();
  }

  public void awaitMessage(String text) {
    await()
        .alias(text)
        .until(() -> messages, all -> all.stream().anyMatch(message -> message.contains(text)));
  }

  @Override
  public void close() {
    logger.detachAppender(this);
  }
}
