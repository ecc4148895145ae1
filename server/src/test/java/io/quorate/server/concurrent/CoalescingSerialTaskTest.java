package io.quorate.server.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class CoalescingSerialTaskTest {
  private final Queue<Runnable> executor = new ArrayDeque<>();
  private final List<String> steps = new ArrayList<>();

  private CoalescingSerialTask newTask(String name, Runnable step) {
    return new CoalescingSerialTask(
        executor::add,
        () -> {
          steps.add(name);
          step.run();
        });
  }

  @Test
  void coalescesSignalsIntoOneScheduledRun() {
    CoalescingSerialTask task = newTask("a", () -> {});
    task.signal();
    task.signalInline();
    assertEquals(List.of(), steps);
    Objects.requireNonNull(executor.poll()).run();
    assertEquals(List.of("a"), steps);
    task.signalInline();
    assertEquals(List.of("a", "a"), steps);
    assertEquals(0, executor.size());
  }

  @Test
  void signalsDuringARunScheduleAnotherRunOnTheExecutor() {
    var self = new CoalescingSerialTask[1];
    self[0] = newTask("a", () -> signalTwice(self[0]));
    self[0].signalInline();
    assertEquals(List.of("a"), steps);
    assertEquals(1, executor.size(), "the signals should be coalesced into one run");
    Objects.requireNonNull(executor.poll()).run();
    assertEquals(List.of("a", "a"), steps);
    assertEquals(0, executor.size());
  }

  private void signalTwice(CoalescingSerialTask task) {
    if (steps.size() == 1) {
      task.signal();
      task.signalInline();
    }
  }
}
