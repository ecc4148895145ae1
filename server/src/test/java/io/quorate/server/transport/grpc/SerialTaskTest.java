package io.quorate.server.transport.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class SerialTaskTest {
  private final Queue<Runnable> executor = new ArrayDeque<>();
  private final List<String> steps = new ArrayList<>();

  private SerialTask pump(String name, Runnable step) {
    return new SerialTask(
        executor::add,
        () -> {
          steps.add(name);
          step.run();
        });
  }

  @Test
  void aSignalRunsTheStepLaterAndOnceForAll() {
    SerialTask pump = pump("a", () -> {});
    pump.signal();
    pump.signalHere();
    assertEquals(List.of(), steps);
    Objects.requireNonNull(executor.poll()).run();
    assertEquals(List.of("a"), steps);
    pump.signalHere();
    assertEquals(List.of("a", "a"), steps);
    assertEquals(0, executor.size());
  }

  @Test
  void whatIsSignalledMeanwhileIsLeftToTheExecutor() {
    var itself = new SerialTask[1];
    itself[0] = pump("a", () -> signalTwice(itself[0]));
    itself[0].signalHere();
    assertEquals(List.of("a"), steps);
    assertEquals(1, executor.size(), "once for all of them");
    Objects.requireNonNull(executor.poll()).run();
    assertEquals(List.of("a", "a"), steps);
    assertEquals(0, executor.size());
  }

  private void signalTwice(SerialTask pump) {
    if (steps.size() == 1) {
      pump.signal();
      pump.signalHere();
    }
  }
}
