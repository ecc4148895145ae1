package io.quorate.server;

import io.quorate.server.api.KvApi;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.LibraryDefaults;
import io.quorate.server.node.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one node in the foreground. Status: 0 stopped by a signal, 1 could not start or halted after
 * a fatal error, 2 wrong configuration.
 */
public final class Main {
  static {
    LibraryDefaults.set();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Main.class);

  /** How long a halted node may take to hand over leadership and close its files. */
  private static final Duration FATAL_EXIT_TIMEOUT = Duration.ofSeconds(10);

  private Main() {}

  /** {@code --config FILE [--set key=value]…}: {@code quorate server} without its parser. */
  public static void main(String[] arguments) {
    System.exit(run(arguments, UnaryOperator.identity()));
  }

  /** As {@link #main}, and answers the status; {@code kv} may wrap what clients' calls come to. */
  public static int run(String[] arguments, UnaryOperator<KvApi> kv) {
    Path file = null;
    Map<String, String> overrides = new HashMap<>();
    for (int i = 0; i < arguments.length; i += 2) {
      String value = i + 1 < arguments.length ? arguments[i + 1] : "";
      int equals = value.indexOf('=');
      if (arguments[i].equals("--config") && !value.isEmpty()) {
        file = Path.of(value);
      } else if (arguments[i].equals("--set") && equals > 0) {
        overrides.put(value.substring(0, equals), value.substring(equals + 1));
      } else {
        System.err.println(
            "wrong argument: " + arguments[i] + "; usage: [--config FILE] [--set key=value]...");
        return 2;
      }
    }
    return run(file, overrides, kv);
  }

  /**
   * Blocks until the process is told to stop. {@code overrides} win over the environment, that over
   * the file.
   */
  public static int run(@Nullable Path file, Map<String, String> overrides) {
    return run(file, overrides, UnaryOperator.identity());
  }

  private static int run(
      @Nullable Path file, Map<String, String> overrides, UnaryOperator<KvApi> kv) {
    NodeConfig config;
    try {
      config = NodeConfig.load(file, System.getenv(), overrides);
    } catch (ConfigException e) {
      System.err.println(e.getMessage());
      return 2;
    }
    if (!config.ineffective().isEmpty()) {
      LOG.warn("{}", String.join("; ", config.ineffective()));
    }
    if (config.isAdvertisedInVain()) {
      LOG.warn(
          "other machines cannot reach this node at {}: set advertise_host, or start it once the"
              + " network is up",
          config.advertiseHost());
    }

    // gRPC logs there, with a stack trace for every peer that is away; ours say it in a line.
    java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.SEVERE);
    CountDownLatch stopped = new CountDownLatch(1);
    Node node;
    try {
      node = new Node(config, kv);
    } catch (StartupException | IOException e) {
      return refuse(e);
    }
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
      int status = node.isStopping() ? 0 : refuse(e);
      node.close();
      return status;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    } catch (RuntimeException | Error e) { // or threads that were started would go on without it
      if (node.isStopping()) { // what it was about to open is closed already
        return 0;
      }
      LOG.error("cannot start: a failure that nobody foresaw; please report it", e);
      node.close();
      return 1;
    }
  }

  /** A removed or halted node stays up to report why; its supervisor would only restart it. */
  private static void start(Node node) throws IOException, InterruptedException {
    try {
      node.start();
    } catch (StartupException e) {
      if (!e.isRetired()) {
        throw e;
      }
    }
  }

  /** Exits with status 1, so that a supervisor restarts the node. */
  private static void exitAfterFatalError() {
    try {
      Thread.ofPlatform().name("quorate-exit-timeout").start(Main::haltAfterTimeout);
      Thread.ofPlatform().name("quorate-exit").start(() -> System.exit(1));
    } catch (OutOfMemoryError noMoreThreads) {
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

  private static int refuse(Exception reason) {
    LOG.error("cannot start: {}", reason.getMessage());
    System.err.println("cannot start: " + reason.getMessage());
    return reason instanceof StartupException known && known.isMisconfigured() ? 2 : 1;
  }
}
