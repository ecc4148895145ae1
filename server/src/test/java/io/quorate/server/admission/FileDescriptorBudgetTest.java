package io.quorate.server.admission;

import static io.quorate.server.admission.FileDescriptorBudget.Caller.CLIENT;
import static io.quorate.server.admission.FileDescriptorBudget.Caller.NODE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Simulates a process with the common limit of 1,024 file descriptors. */
class FileDescriptorBudgetTest {
  private long open = 200;
  private long nanos = -5;
  private int counts;
  private final List<String> closed = new ArrayList<>();
  private final FileDescriptorBudget files =
      new FileDescriptorBudget(
          () -> 1024,
          () -> {
            counts++;
            return open;
          },
          () -> nanos);

  @Test
  void keepsTheReserveDuringABurstOfConnections() {
    for (var i = 0; i < 1024; i++) {
      connectAndSend(CLIENT, "client");
    }
    assertEquals(1024 - (768 - 200), closed.size());
    assertEquals(1, counts);
  }

  @Test
  void recountsDescriptorsWhenTheCountIsStale() {
    open = 768;
    connectAndSend(CLIENT, "refused");
    open = 767;
    nanos += TimeUnit.MILLISECONDS.toNanos(100);
    connectAndSend(CLIENT, "admitted");
    assertEquals(List.of("refused"), closed);
  }

  @Test
  void reservesDescriptorsForOtherNodes() {
    open = 895;
    connectAndSend(CLIENT, "client");
    connectAndSend(NODE, "node");
    connectAndSend(NODE, "one too many");
    assertEquals(List.of("client", "one too many"), closed);
  }

  @Test
  void evictsTheOldestIdleConnectionOfAnyPort() {
    connectAndSend(CLIENT, "speaks");
    connect(NODE, "oldest");
    connect(CLIENT, "other");
    open = 1024;
    nanos += TimeUnit.SECONDS.toNanos(1);
    connectAndSend(CLIENT, "new");
    assertEquals(List.of("oldest"), closed);
    connectAndSend(NODE, "newer");
    connectAndSend(CLIENT, "last");
    assertEquals(List.of("oldest", "other", "last"), closed);
  }

  @Test
  void doesNotEvictDuringTheGracePeriod() {
    open = 767;
    Runnable first = connect(CLIENT, "first");
    nanos += TimeUnit.MILLISECONDS.toNanos(99);
    connectAndSend(CLIENT, "second");
    files.onActiveOrClosed(first);
    assertEquals(List.of("second"), closed);
  }

  private void connectAndSend(FileDescriptorBudget.Caller caller, String name) {
    files.onActiveOrClosed(connect(caller, name));
  }

  private Runnable connect(FileDescriptorBudget.Caller caller, String name) {
    Runnable close = () -> assertTrue(closed.add(name));
    files.onAccepted(caller, close);
    return close;
  }
}
