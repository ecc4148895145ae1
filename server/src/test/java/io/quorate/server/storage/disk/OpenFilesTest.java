package io.quorate.server.storage.disk;

import static io.quorate.server.storage.disk.OpenFiles.Caller.CLIENT;
import static io.quorate.server.storage.disk.OpenFiles.Caller.NODE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A process that may have 1024 descriptors, as many systems allow. */
class OpenFilesTest {
  private long open = 200;
  private long nanos = -5;
  private int counts;
  private final List<String> closed = new ArrayList<>();
  private final OpenFiles files =
      new OpenFiles(
          () -> 1024,
          () -> {
            counts++;
            return open;
          },
          () -> nanos);

  @Test
  void connectionsThatComeAtOnceLeaveTheRestFree() {
    for (var i = 0; i < 1024; i++) {
      speaks(CLIENT, "client");
    }
    assertEquals(1024 - (768 - 200), closed.size());
    assertEquals(1, counts);
  }

  @Test
  void aCountThatIsOldIsTakenAnew() {
    open = 768;
    speaks(CLIENT, "refused");
    open = 767;
    nanos += TimeUnit.MILLISECONDS.toNanos(100);
    speaks(CLIENT, "admitted");
    assertEquals(List.of("refused"), closed);
  }

  @Test
  void clientsLeaveSomeToOtherNodes() {
    open = 895;
    speaks(CLIENT, "client");
    speaks(NODE, "node");
    speaks(NODE, "one too many");
    assertEquals(List.of("client", "one too many"), closed);
  }

  @Test
  void withoutRoomTheOldestSilentOneGivesWayWhateverItsPort() {
    speaks(CLIENT, "speaks");
    arrives(NODE, "oldest");
    arrives(CLIENT, "other");
    open = 1024;
    nanos += TimeUnit.SECONDS.toNanos(1);
    speaks(CLIENT, "new");
    assertEquals(List.of("oldest"), closed);
    speaks(NODE, "newer");
    speaks(CLIENT, "last");
    assertEquals(List.of("oldest", "other", "last"), closed);
  }

  @Test
  void inARushNobodyIsClosedWhoIsAboutToSpeak() {
    open = 767;
    Runnable first = arrives(CLIENT, "first");
    nanos += TimeUnit.MILLISECONDS.toNanos(99);
    speaks(CLIENT, "second");
    files.settled(first);
    assertEquals(List.of("second"), closed);
  }

  private void speaks(OpenFiles.Caller caller, String name) {
    files.settled(arrives(caller, name));
  }

  private Runnable arrives(OpenFiles.Caller caller, String name) {
    Runnable close = () -> assertTrue(closed.add(name));
    files.arrived(caller, close);
    return close;
  }
}
