package io.quorate.server;

import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.LogFormat;
import io.quorate.server.config.MemoryBudget;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ProcessMemory;
import io.quorate.server.logging.OutputCapture;
import io.quorate.server.logging.ProcessLogLevel;
import io.quorate.server.logging.ServerLogging;
import io.quorate.server.node.ServerNode;
import io.quorate.server.node.SystemPropertyDefaults;
import java.io.IOException;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one node in the foreground. The exit status is 0 if a signal stopped the node, 1 if the node
 * could not start, halted after a fatal error or was stuck, and 2 if the configuration is invalid.
 */
public final class Main {
  static {
    SystemPropertyDefaults.set();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Main.class);

  /** This strong reference keeps the logger's level, because loggers are otherwise held weakly. */
  private static final java.util.logging.Logger OPEN_TELEMETRY_LOG =
      java.util.logging.Logger.getLogger("io.opentelemetry");

  /** How long a halted node may take to transfer leadership and close its files. */
  private static final Duration FATAL_EXIT_TIMEOUT = Duration.ofSeconds(10);

  private Main() {}

  /**
   * Runs a node like {@code quorate server}, but without the CLI's argument parser. The arguments
   * are {@code [--config FILE] [--set key=value]…}.
   */
  public static void main(String[] arguments) {
    System.exit(run(arguments, List.of()));
  }

  /**
   * Runs a node like {@link #main}, but returns the exit status instead of exiting.
   *
   * @param interceptors see {@link NodeConfig#withInterceptors}
   */
  public static int run(String[] arguments, List<?> interceptors) {
    var parsed = ServerArguments.parse(List.of(arguments));
    if (parsed.invalid() != null) {
      System.err.println(
          "invalid argument: "
              + parsed.invalid()
              + "; usage: [--config FILE] [--set key=value]...");
      return 2;
    }
    return run(parsed.file(), parsed.overrides(), interceptors);
  }

  /**
   * Runs a node until the process is asked to stop, and returns the exit status. {@code overrides}
   * take precedence over environment variables, which take precedence over the configuration file.
   */
  public static int run(@Nullable Path file, Map<String, String> overrides) {
    return run(file, overrides, List.of());
  }

  private static int run(@Nullable Path file, Map<String, String> overrides, List<?> interceptors) {
    // A signal that arrives during startup takes effect once the node exists.
    var created = new CompletableFuture<ServerNode>();
    boolean handlesHangUp =
        onHangUp(() -> {
          var _ = created.thenAccept(ServerNode::reload);
        });
    NodeConfig config;
    try {
      config = NodeConfig.load(file, System.getenv(), overrides, ProcessMemory.ofThisProcess());
    } catch (ConfigException e) {
      if (NodeConfig.logFormatOf(file, System.getenv(), overrides) == LogFormat.JSON) {
        ServerLogging.install(LogFormat.JSON, null);
        LOG.error("cannot start: the configuration is invalid: {}", e.getMessage());
      } else {
        System.err.println(e.getMessage());
      }
      return 2;
    }
    ServerLogging.install(config.get(MonitoringSettings.LOG_FORMAT), config.nodeName());
    ProcessLogLevel.set(config.get(MonitoringSettings.LOG_LEVEL));
    if (!handlesHangUp) {
      LOG.warn("this JVM does not let the node handle SIGHUP, so that signal would stop it");
    }
    if (config.isDevelopment()) {
      LOG.warn(
          "no settings were given, so this is a single development node: its data is not"
              + " replicated, and only this machine can reach it. The data directory is {}",
          config.dataDir());
    }
    SystemPropertyDefaults.setNativeLibraryDirectory(config.dataDir());
    config.memory().ifPresent(Main::monitorMemory);
    if (config.advertisesUnreachableAddress()) {
      LOG.warn(
          "other machines cannot reach this node at {}: set advertise_host, or start it once the"
              + " network is up",
          config.advertiseHost());
    }

    // OpenTelemetry prints a stack trace for failed exports, which Quorate also reports in one
    // line.
    OPEN_TELEMETRY_LOG.setLevel(java.util.logging.Level.OFF);
    CountDownLatch stopped = new CountDownLatch(1);
    ServerNode node;
    try {
      node = ServerNodes.create(config.withInterceptors(interceptors));
    } catch (StartupException | IOException e) {
      return reportStartupFailure(e);
    } catch (RuntimeException e) {
      // The caller would print the exception as plain text.
      if (config.get(MonitoringSettings.LOG_FORMAT) == LogFormat.JSON) {
        LOG.error("cannot start: {}", e.getMessage(), e);
        return e instanceof ConfigException ? 2 : 1;
      }
      throw e;
    }
    created.complete(node);
    node.ownProcess(Main::exitAfterFatalError);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  node.close();
                  stopped.countDown();
                },
                "quorate-stop"));
    try {
      start(node);
      stopped.await();
      return 0;
    } catch (StartupException | IOException e) {
      int status = node.isStopping() ? 0 : reportStartupFailure(e);
      node.close();
      return status;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    } catch (RuntimeException | Error e) {
      // The exception is not a failure, because a shutdown request interrupted startup.
      if (node.isStopping()) {
        return 0;
      }
      // Close the node, or the threads that have already started would keep running.
      LOG.error("cannot start: unexpected error; please report this as a bug", e);
      node.close();
      return 1;
    }
  }

  /**
   * Replaces the JVM's handler of SIGHUP, which exits. This uses reflection because javac's warning
   * about {@code sun.misc.Signal} cannot be suppressed.
   *
   * @return false if the JVM does not allow it, as with {@code -Xrs}
   */
  private static boolean onHangUp(Runnable action) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      var run =
          MethodHandles.lookup()
              .findVirtual(Runnable.class, "run", MethodType.methodType(void.class));
      Object handler =
          MethodHandleProxies.asInterfaceInstance(
              handlerType, MethodHandles.dropArguments(run.bindTo(action), 0, signal));
      signal
          .getMethod("handle", signal, handlerType)
          .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), handler);
      return true;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  private static void monitorMemory(MemoryBudget budget) {
    LOG.info(
        "the memory budget is {} MiB, with a heap of {} MiB",
        budget.totalBytes() >> 20,
        budget.heapBytes() >> 20);
    ProcessResources.ofThisProcess().monitor().enable(budget.totalBytes(), budget.usableBytes());
    HeapSizer.start();
  }

  /**
   * Starts the node. A removed or halted node keeps running so that it can report the reason. If it
   * exited, its process supervisor would only restart it.
   */
  private static void start(ServerNode node) throws IOException, InterruptedException {
    try {
      node.start();
    } catch (StartupException e) {
      if (!e.isRetired()) {
        throw e;
      }
    }
  }

  /**
   * Exits with status 1 after a fatal error, so that a process supervisor such as systemd restarts
   * the node.
   */
  private static void exitAfterFatalError() {
    try {
      Thread.ofPlatform().name("quorate-exit-timeout").start(Main::haltAfterTimeout);
      Thread.ofPlatform().name("quorate-exit").start(() -> System.exit(1));
    } catch (OutOfMemoryError e) {
      Runtime.getRuntime().halt(1);
    }
  }

  private static void haltAfterTimeout() {
    try {
      Thread.sleep(FATAL_EXIT_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Runtime.getRuntime().halt(1);
  }

  private static int reportStartupFailure(Exception reason) {
    String message = ExceptionMessages.of(reason);
    LOG.error("cannot start: {}", message);
    if (!OutputCapture.isEnabled()) {
      System.err.println("cannot start: " + message);
    }
    return reason instanceof StartupException startup && startup.isMisconfigured() ? 2 : 1;
  }
}
