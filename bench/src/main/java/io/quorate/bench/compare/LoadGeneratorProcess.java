package io.quorate.bench.compare;

import static java.util.Objects.requireNonNull;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.bench.peers.QuorateEndpoints;
import java.io.EOFException;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the load generator in a child process. The generator always comes from the current source
 * tree, but it uses the client library of the Quorate build that is being measured.
 */
public final class LoadGeneratorProcess implements AutoCloseable {
  private final Process process;
  private final ObjectOutputStream tasks;
  private final ObjectInputStream responses;

  /** A request to the child process. */
  private sealed interface Task extends Serializable {}

  /** Writes the keys from number {@code from}, inclusive, to {@code to}, exclusive. */
  private record Load(QuorateEndpoints cluster, int from, int to) implements Task {}

  /** Opens the clients of a benchmark case, which all of its rounds share. */
  private record Open(QuorateEndpoints cluster, BenchmarkCase row, KeySet keys) implements Task {}

  /** Measures one round of the open benchmark case. The lists contain process IDs. */
  private record Measure(int number, int seconds, List<Long> nodes, List<Long> waiting)
      implements Task {}

  private record Close() implements Task {}

  /** Executes tasks in the child process. */
  private static final class Worker {
    private @Nullable LoadDriver driver;

    /** Runs a task and returns its result, or an error message if it fails. */
    @Nullable Object execute(Task task) throws InterruptedException {
      try {
        switch (task) {
          case Load(var cluster, var from, var to) -> {
            try (var clients = cluster.clients(BenchmarkCase.PUT_256)) {
              StandardLoad.preload(clients, from, to);
            }
          }
          case Open(var cluster, var row, var keys) -> driver = cluster.loadDriver(row, keys);
          case Measure(var number, var seconds, var nodes, var waiting) -> {
            return requireNonNull(driver)
                .measure(number, seconds, processes(nodes), processes(waiting));
          }
          case Close _ -> requireNonNull(driver).close();
        }
        return null;
      } catch (IOException | RuntimeException | LinkageError e) {
        return e.toString();
      }
    }

    private static List<ProcessHandle> processes(List<Long> ids) {
      return ids.stream().map(id -> ProcessHandle.of(id).orElseThrow()).toList();
    }
  }

  /**
   * Starts the child process.
   *
   * @param libraries the directory that contains the jars of the build under test
   */
  LoadGeneratorProcess(Path libraries) throws IOException {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    // A fixed heap and a single GC thread keep the generator from affecting the measurement.
    command.addAll(List.of("-Xms512m", "-Xmx512m", "-XX:+UseSerialGC"));
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    var generator = "target/classes:../harness/target/classes";
    command.addAll(List.of("-cp", generator + ":" + libraries + "/*"));
    command.add(LoadGeneratorProcess.class.getName());
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    tasks = new ObjectOutputStream(process.getOutputStream());
    // Flush the object stream's header now, because the child blocks until it has read the
    // header.
    tasks.flush();
    responses = new ObjectInputStream(process.getInputStream());
  }

  /** Runs in the child process, and executes tasks from standard input until it is closed. */
  public static void main(String[] arguments) throws Exception {
    var responses = new ObjectOutputStream(ProgressLog.reserveStdout());
    responses.flush();
    var worker = new Worker();
    try (var tasks = new ObjectInputStream(System.in)) {
      while (true) {
        responses.writeObject(worker.execute((Task) tasks.readObject()));
        responses.flush();
      }
    } catch (EOFException e) {
      // The parent process has closed standard input, so no more tasks will arrive.
      System.exit(0);
    }
  }

  void load(QuorateEndpoints cluster, int from, int to) throws IOException {
    var _ = submit(new Load(cluster, from, to));
  }

  /** Opens the clients of a benchmark case. Only one case can be open at a time. */
  LoadDriver callers(QuorateEndpoints cluster, BenchmarkCase row, KeySet keys) throws IOException {
    var _ = submit(new Open(cluster, row, keys));
    return new LoadDriver() {
      @Override
      public BenchmarkRoundResult measure(
          int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
          throws IOException {
        return (BenchmarkRoundResult)
            requireNonNull(submit(new Measure(number, seconds, ids(nodes), ids(waiting))));
      }

      @Override
      public void close() throws IOException {
        var _ = submit(new Close());
      }
    };
  }

  private static List<Long> ids(List<ProcessHandle> processes) {
    return processes.stream().map(ProcessHandle::pid).toList();
  }

  private @Nullable Object submit(Task task) throws IOException {
    tasks.writeObject(task);
    tasks.flush();
    try {
      var response = responses.readObject();
      if (response instanceof String failure) throw new IOException(failure);
      return response;
    } catch (ClassNotFoundException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
