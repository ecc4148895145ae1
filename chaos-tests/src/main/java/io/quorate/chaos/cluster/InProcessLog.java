package io.quorate.chaos.cluster;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import io.quorate.server.Main;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log file of a node in this JVM. While any is open, the JVM logs with the server's own
 * configuration, and each event goes to the node that owns the calling thread. Thread-safe.
 *
 * <p>Threads inherit their owner. A thread pool that all nodes share can therefore write to the
 * wrong node's file, so checks of the log should cover the whole cluster.
 */
final class InProcessLog implements Executor, AutoCloseable {
  private static final InheritableThreadLocal<@Nullable InProcessLog> OWNER =
      new InheritableThreadLocal<>();
  private static final List<InProcessLog> OPEN = new CopyOnWriteArrayList<>();

  private final Path file;
  private volatile boolean muted;

  InProcessLog(Path file) {
    this.file = file;
    synchronized (OPEN) {
      if (OPEN.isEmpty()) configure(true);
      OPEN.add(this);
    }
  }

  /** Runs a task on the calling thread, which belongs to this node meanwhile. */
  @Override
  public void execute(Runnable task) {
    var previous = OWNER.get();
    OWNER.set(this);
    try {
      task.run();
    } finally {
      OWNER.set(previous);
    }
  }

  /** Discards the node's further events, which a killed process would not have logged. */
  void mute() {
    muted = true;
  }

  @Override
  public void close() {
    synchronized (OPEN) {
      if (OPEN.remove(this) && OPEN.isEmpty()) configure(false);
    }
  }

  private static void configure(boolean forNodes) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    try {
      if (!forNodes) {
        new ContextInitializer(context).autoConfig();
        return;
      }
      var configurator = new JoranConfigurator();
      configurator.setContext(context);
      configurator.doConfigure(Main.class.getResource("/io/quorate/server/logging/logback.xml"));
    } catch (JoranException e) {
      throw new IllegalStateException(e);
    }
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    var console = (OutputStreamAppender<ILoggingEvent>) root.getAppender("STDOUT");
    var files =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            write(console.getEncoder().encode(event));
          }
        };
    files.start();
    root.detachAppender(console);
    root.addAppender(files);
  }

  private static void write(byte[] event) {
    var owner = OWNER.get();
    var open = List.copyOf(OPEN);
    if (owner == null || !open.contains(owner)) {
      owner = open.reversed().stream().filter(log -> !log.muted).findFirst().orElse(null);
    }
    try {
      if (owner != null && !owner.muted) Files.write(owner.file, event, CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
