package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ParallelReaderTest {
  private static final List<Bytes> KEYS =
      IntStream.range(0, 1001).mapToObj(i -> Bytes.utf8("key" + i)).toList();

  @AutoClose private final ParallelReader reader = new ParallelReader();

  @Test
  void slowReadDoesNotDelayOthersOrChangeTheOrder() {
    var lastRead = new CompletableFuture<Boolean>().orTimeout(30, TimeUnit.SECONDS);
    List<Bytes> results =
        reader.read(
            KEYS,
            slice -> {
              if (slice.contains(KEYS.getFirst())) {
                var _ = lastRead.join();
              } else if (slice.contains(KEYS.getLast())) {
                lastRead.complete(true);
              }
              return slice;
            });
    assertEquals(KEYS, results);
  }

  @Test
  void failureIsThrownUnchangedAfterAllReadsHaveEnded() {
    var failure = new CorruptStateException("a table is damaged");
    var keysRead = new AtomicInteger();
    var thrown =
        assertThrows(
            CorruptStateException.class,
            () ->
                reader.read(
                    KEYS,
                    slice -> {
                      keysRead.addAndGet(slice.size());
                      if (slice.contains(KEYS.getFirst())) {
                        throw failure;
                      }
                      return slice;
                    }));
    assertSame(failure, thrown);
    assertEquals(KEYS.size(), keysRead.get());
  }
}
