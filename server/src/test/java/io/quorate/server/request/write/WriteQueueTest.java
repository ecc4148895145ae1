package io.quorate.server.request.write;

import static io.quorate.proto.WritePriority.NORMAL;
import static io.quorate.proto.WritePriority.RELEASE;
import static io.quorate.proto.WritePriority.URGENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.WritePriority;
import io.quorate.server.api.Caller;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WriteQueueTest {
  private static final int MIB = 1 << 20;

  private static final class Write extends WriteQueue.Write {
    Write(String client, WritePriority priority, int bytes) {
      super(new Caller(Caller.Origin.CLIENT, client), priority, bytes);
    }
  }

  private final WriteQueue<Write> queue =
      new WriteQueue<>(10_000, 100 * MIB, Duration.ofMillis(100), () -> 0);

  private Write add(String client, WritePriority priority, int bytes) {
    var write = new Write(client, priority, bytes);
    assertEquals(List.of(), queue.addAll(List.of(write)));
    return write;
  }

  private List<Write> commit(int maxWrites) {
    List<Write> batch = queue.take(maxWrites, MIB);
    queue.finish(batch, true);
    return batch;
  }

  @Test
  void aRenewalIsSentWhileTheWindowIsFull() {
    Write first = add("bulk", NORMAL, MIB);
    add("bulk", NORMAL, MIB);
    assertEquals(List.of(first), queue.take(100, MIB));
    assertEquals(List.of(), queue.take(100, MIB));
    assertEquals(List.of(add("bulk", URGENT, 20)), queue.take(100, MIB));
  }

  @Test
  void aSmallWriteOvertakesTheLargeWritesOfManyConnections() {
    IntStream.range(0, 64).forEach(i -> add("bulk" + i, NORMAL, MIB));
    commit(100);
    Write small = add("quiet", NORMAL, 20);
    commit(100);
    assertEquals(List.of(small), commit(100));
  }

  @Test
  void neitherUrgentNorSmallWritesStarveALargeOne() {
    IntStream.range(0, 100).forEach(_ -> add("leases", URGENT, 20));
    Write large = add("bulk", NORMAL, MIB);
    commit(10);
    add("quiet", NORMAL, 20);
    assertEquals(List.of(large), commit(10));
    assertEquals(URGENT, commit(10).getFirst().priority);
  }

  @Test
  void theClientWithTheMostIsRejectedFirst() {
    List<Write> flood =
        IntStream.range(0, 100).mapToObj(_ -> new Write("bulk", NORMAL, MIB)).toList();
    assertEquals(flood.subList(80, 100), queue.addAll(flood));
    add("quiet", NORMAL, MIB);
    add("bulk", URGENT, 20);
  }

  @Test
  void aWriteIsNotAlwaysDeferredBehindExpensiveOnes() {
    IntStream.range(0, 100).forEach(_ -> add("expensive", NORMAL, 20));
    Write cheap = add("quiet", NORMAL, 20);
    var applied = new ArrayList<Write>();
    while (applied.size() < 5) {
      List<Write> batch = queue.take(1000, MIB);
      applied.add(batch.getFirst());
      queue.finish(batch.subList(0, 1), true);
      queue.retry(batch.subList(1, batch.size()), 2);
    }
    assertTrue(applied.contains(cheap));
  }

  @Test
  void aReleaseNeverOvertakesItsClientsWritesAndEveryWriteIsSent() {
    var random = TestSeed.random("write queue");
    var unfinished = new ArrayList<Write>();
    var taken = new ArrayList<Write>();
    for (int step = 0; step < 20_000 || !unfinished.isEmpty(); step++) {
      if (step < 20_000 && unfinished.size() < 50) {
        WritePriority priority = List.of(URGENT, RELEASE, NORMAL).get(random.nextInt(3));
        unfinished.add(add("c" + random.nextInt(3), priority, 1 << random.nextInt(21)));
      }
      for (Write write : queue.take(1 + random.nextInt(4), MIB)) {
        assertFalse(taken.contains(write));
        taken.add(write);
        for (Write earlier : unfinished.subList(0, unfinished.indexOf(write))) {
          assertFalse(
              write.priority == RELEASE
                  && earlier.priority == NORMAL
                  && earlier.client().equals(write.client()));
        }
      }
      assertFalse(taken.isEmpty(), "the queue is stuck");
      int action = random.nextInt(4);
      List<Write> from = action == 0 ? unfinished : taken;
      Write write = from.get(random.nextInt(from.size()));
      taken.remove(write);
      if (action == 1) {
        queue.retry(List.of(write), 2);
      } else {
        queue.finish(List.of(write), false);
        unfinished.remove(write);
      }
    }
    assertEquals(0, queue.size());
  }
}
