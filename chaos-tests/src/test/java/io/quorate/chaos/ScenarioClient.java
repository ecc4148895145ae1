package io.quorate.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.client.DistributedLock;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.TlsOptions;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client in any language that watches a key, holds the lock of the same name, and executes
 * commands. A failed command returns the error's code and outcome, such as {@code DISK_FULL
 * NOT_APPLIED}. One thread at a time may use it.
 */
interface ScenarioClient extends AutoCloseable {
  /** The timeout of a call. It allows for a failover on a slow machine. */
  Duration TIMEOUT = Duration.ofSeconds(15);

  enum Command {
    /** Writes the key, and returns {@code put VERSION}. */
    PUT,
    /** Deletes the key, and returns {@code delete}. */
    DELETE,
    /** Waits for the watch's next event, and returns {@code put VERSION} or {@code delete}. */
    POLL,
    /** Returns whether the client believes that it holds the lock. */
    HELD
  }

  /**
   * How a client connects.
   *
   * @param endpoints the addresses for the client's protocol, which are the only ones that it uses
   * @param tokenFile null to authenticate with the certificate in {@code tls}
   */
  record Options(List<String> endpoints, TlsOptions tls, @Nullable Path tokenFile) {}

  String execute(Command command) throws IOException;

  @Override
  void close();

  /** The Java client, in this process. */
  final class Java implements ScenarioClient {
    private final String name;
    private final QuorateClient client;
    private final Watch watch;
    private final DistributedLock lock;
    final ScenarioRecipes recipes;

    Java(String name, Duration lockTtl, Options options) {
      this.name = name;
      var builder =
          QuorateClient.builder()
              .endpoints(options.endpoints())
              .discover(false)
              .timeout(TIMEOUT)
              .tls(options.tls());
      var tokenFile = options.tokenFile();
      client = (tokenFile == null ? builder : builder.tokenFile(tokenFile)).build();
      watch = client.kv().watch(name).open();
      lock = client.locks().withTtl(lockTtl).acquire(name);
      recipes = new ScenarioRecipes(client, name, lockTtl);
    }

    @Override
    public String execute(Command command) {
      try {
        return switch (command) {
          case PUT -> "put " + client.kv().put(name, "").version();
          case DELETE -> client.kv().delete(name).deleted() ? "delete" : "missing";
          case POLL -> describe(watch.poll(Duration.ofSeconds(60)).orElseThrow());
          case HELD -> Boolean.toString(lock.isHeld());
        };
      } catch (QuorateException e) {
        TestLog.line("%s: %s failed: %s", name, command, e);
        return e.code() + " " + e.outcome();
      }
    }

    private static String describe(WatchEvent event) {
      return event.type() == WatchEvent.Type.PUT
          ? "put " + event.kv().orElseThrow().version()
          : event.type().name().toLowerCase(Locale.ROOT);
    }

    @Override
    public void close() {
      recipes.close();
      client.close();
    }
  }

  /** A Python client, in a process that reads commands from its standard input. */
  final class Python implements ScenarioClient {
    private static final Path PACKAGE = Path.of("..", "integrations", "python");

    private final Process process;

    /**
     * Starts the process.
     *
     * @param python the interpreter
     * @param kind {@code blocking} or {@code asyncio}
     */
    Python(Path python, String kind, String name, Duration lockTtl, Options options)
        throws IOException {
      var arguments = new HashMap<String, Object>();
      arguments.put("endpoints", options.endpoints());
      arguments.put("timeout", TIMEOUT.toSeconds());
      options.tls().caFile().ifPresent(file -> arguments.put("ca_cert", file.toString()));
      options.tls().certificateFile().ifPresent(file -> arguments.put("cert", file.toString()));
      options.tls().keyFile().ifPresent(file -> arguments.put("key", file.toString()));
      var tokenFile = options.tokenFile();
      if (tokenFile != null) arguments.put("token_file", tokenFile.toString());
      var builder =
          new ProcessBuilder(
              python.toString(),
              PACKAGE.resolve("tests/scenario_client.py").toString(),
              kind,
              name,
              Long.toString(lockTtl.toSeconds()),
              new ObjectMapper().writeValueAsString(arguments));
      builder.environment().put("PYTHONPATH", PACKAGE.resolve("src").toString());
      process = builder.start();
      Thread.startVirtualThread(
          () -> process.errorReader(UTF_8).lines().forEach(line -> TestLog.line("%s", line)));
    }

    @Override
    public String execute(Command command) throws IOException {
      var input = process.outputWriter(UTF_8);
      input.write(command.name().toLowerCase(Locale.ROOT) + "\n");
      input.flush();
      return Objects.requireNonNullElse(process.inputReader(UTF_8).readLine(), "exited");
    }

    @Override
    public void close() {
      // Unlike Process.destroy, this lets the thread above read its stream to the end.
      process.toHandle().destroyForcibly();
    }
  }
}
