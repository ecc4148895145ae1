package io.quorate.bench.compare;

import static java.util.Objects.requireNonNull;

import io.quorate.bench.turns.Callers;
import io.quorate.bench.turns.Load;
import io.quorate.bench.turns.QuorateClients;
import io.quorate.bench.turns.Round;
import io.quorate.bench.turns.Row;
import io.quorate.bench.turns.Say;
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
 * The generator of load for one side: this tree's, in a process of its own that has the client of
 * the side's jars.
 */
public final class Generator implements AutoCloseable {
  private final Process process;
  private final ObjectOutputStream tasks;
  private final ObjectInputStream answers;

  /** A round of a row; without seconds, all keys are put instead. */
  private record Task(Row row, int number, int seconds, List<Long> nodes, List<Long> waiting)
      implements Serializable {
    @Nullable Round run(List<String> endpoints) throws IOException, InterruptedException {
      try (var load = new Load(QuorateClients.open(endpoints, row), row)) {
        if (seconds > 0) return load.measure(number, seconds, processes(nodes), processes(waiting));
        load.fill();
        return null;
      }
    }

    private static List<ProcessHandle> processes(List<Long> ids) {
      return ids.stream().map(id -> ProcessHandle.of(id).orElseThrow()).toList();
    }
  }

  /** {@code libraries}: the folder of the side's jars. */
  Generator(Path libraries, List<String> endpoints) throws IOException {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    // A heap of fixed size and one thread of garbage collection: it is not what shall be measured.
    command.addAll(List.of("-Xms512m", "-Xmx512m", "-XX:+UseSerialGC"));
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    var generator = "target/classes:../harness/target/classes:../checker/target/classes";
    command.addAll(List.of("-cp", generator + ":" + libraries + "/*"));
    command.add(Generator.class.getName());
    command.addAll(endpoints);
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    tasks = new ObjectOutputStream(process.getOutputStream());
    tasks.flush(); // each side waits for the other's first bytes
    answers = new ObjectInputStream(process.getInputStream());
  }

  /** In the process of its own. */
  public static void main(String[] endpoints) throws Exception {
    var answers = new ObjectOutputStream(Say.takeOutput());
    answers.flush();
    try (var tasks = new ObjectInputStream(System.in)) {
      while (true) {
        answers.writeObject(answer((Task) tasks.readObject(), List.of(endpoints)));
        answers.flush();
      }
    } catch (EOFException e) {
      System.exit(0); // nothing more is to be measured
    }
  }

  /** Its result, or why there is none. */
  private static @Nullable Object answer(Task task, List<String> endpoints)
      throws InterruptedException {
    try {
      return task.run(endpoints);
    } catch (IOException | RuntimeException | LinkageError e) {
      return e.toString();
    }
  }

  Callers callers(Row row) {
    return new Callers() {
      @Override
      public void fill() throws IOException {
        var _ = ask(new Task(row, 0, 0, List.of(), List.of()));
      }

      @Override
      public Round measure(
          int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
          throws IOException {
        return (Round)
            requireNonNull(ask(new Task(row, number, seconds, ids(nodes), ids(waiting))));
      }

      @Override
      public void close() {}
    };
  }

  private static List<Long> ids(List<ProcessHandle> processes) {
    return processes.stream().map(ProcessHandle::pid).toList();
  }

  private @Nullable Object ask(Task task) throws IOException {
    tasks.writeObject(task);
    tasks.flush();
    try {
      var answer = answers.readObject();
      if (answer instanceof String failure) throw new IOException(failure);
      return answer;
    } catch (ClassNotFoundException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
