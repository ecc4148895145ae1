package io.quorate.harness.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class CleanupStackTest {
  private final CleanupStack cleanup = new CleanupStack();
  private final List<String> done = new ArrayList<>();

  private CleanupStack.Entry push(String name) throws CleanupStack.DrillInterruptedException {
    return cleanup.push("undo " + name, () -> done.add(name));
  }

  @Test
  void runsEachActionOnceInReverseOrder() throws Exception {
    push("keys");
    push("load");
    cleanup.run(push("fault"));
    assertEquals(List.of("fault"), done);
    assertTrue(cleanup.runAll().isEmpty());
    assertTrue(cleanup.runAll().isEmpty());
    assertEquals(List.of("fault", "load", "keys"), done);
  }

  @Test
  void continuesAfterAFailedAction() throws Exception {
    push("keys");
    cleanup.push(
        "heal",
        () -> {
          throw new IOException("no nft");
        });
    push("fault");
    assertEquals(List.of("could not heal: no nft"), cleanup.runAll());
    assertEquals(List.of("fault", "keys"), done);
  }

  @Test
  void retriesAFailedActionInTheFinalCleanup() throws Exception {
    var attempts = new ArrayList<String>();
    var entry =
        cleanup.push(
            "heal",
            () -> {
              attempts.add("attempt");
              if (attempts.size() == 1) throw new IOException("busy");
            });
    assertThrows(IOException.class, () -> cleanup.run(entry));
    assertTrue(cleanup.runAll().isEmpty());
    assertEquals(2, attempts.size());
  }

  @Test
  void rejectsInjectionAfterTheFinalCleanup() {
    assertTrue(cleanup.runAll().isEmpty());
    assertThrows(CleanupStack.DrillInterruptedException.class, () -> push("fault"));
    assertThrows(
        CleanupStack.DrillInterruptedException.class,
        () -> cleanup.runIfOpen(() -> done.add("inject")));
    assertTrue(done.isEmpty());
  }

  @Test
  void cleanupWaitsForAnInjectionInProgress() throws Exception {
    push("fault");
    var injecting = new CountDownLatch(1);
    var proceed = new CountDownLatch(1);
    var injector =
        Thread.ofPlatform()
            .start(() -> {
              try {
                cleanup.runIfOpen(() -> {
                  injecting.countDown();
                  proceed.await();
                  done.add("injected");
                });
              } catch (Exception e) {
                done.add(e.toString());
              }
            });
    injecting.await();
    var cleaner = Thread.ofPlatform().start(() -> done.addAll(cleanup.runAll()));
    org.awaitility.Awaitility.await().until(() -> cleaner.getState() == Thread.State.BLOCKED);
    proceed.countDown();
    injector.join();
    cleaner.join();
    assertEquals(List.of("injected", "fault"), done);
  }
}
