package io.quorate.harness.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.load.LoadRecorder.FailureCategory;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LoadRecorderTest {
  /**
   * A stub client for which a get has found a value only if the response is the string "hit". The
   * stub uses an exception's message as the error code.
   */
  private static final class StubTarget implements LoadTarget {
    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      throw new AssertionError("this test should not send operations");
    }

    @Override
    public CompletableFuture<?> get(byte[] key) {
      throw new AssertionError("this test should not send operations");
    }

    @Override
    public boolean isHit(@Nullable Object response) {
      return "hit".equals(response);
    }

    @Override
    public OperationFailure failure(Throwable cause) {
      return new OperationFailure(
          String.valueOf(cause.getMessage()), cause instanceof AssertionError);
    }
  }

  private final FakeClock clock = new FakeClock();
  private final LoadRecorder recorder = new LoadRecorder(clock);
  private final LoadTarget target = new StubTarget();

  private boolean complete(
      OperationKind kind, @Nullable Object response, @Nullable Throwable thrown) {
    return recorder.recordCompletion(kind, clock.nanos(), target, response, thrown);
  }

  @Test
  void groupsFailuresByKindCodeAndOutcome() {
    assertFalse(complete(OperationKind.PUT, null, new IllegalStateException("REFUSED")));
    assertFalse(complete(OperationKind.PUT, null, new AssertionError("TIMEOUT")));
    assertFalse(
        complete(OperationKind.PUT, null, new CompletionException(new AssertionError("TIMEOUT"))));
    assertFalse(complete(OperationKind.GET, null, new AssertionError("TIMEOUT")));
    assertEquals(
        Map.of(
            new FailureCategory(OperationKind.PUT, "REFUSED", false),
            1L,
            new FailureCategory(OperationKind.PUT, "TIMEOUT", true),
            2L,
            new FailureCategory(OperationKind.GET, "TIMEOUT", false),
            1L),
        recorder.interval().failures());
  }

  @Test
  void aGetThatFindsNothingIsAnError() {
    assertTrue(complete(OperationKind.GET, "hit", null));
    assertFalse(complete(OperationKind.GET, "miss", null));
    assertTrue(complete(OperationKind.PUT, "miss", null));
    var interval = recorder.interval();
    assertEquals(2, interval.operations());
    assertEquals(
        Map.of(new FailureCategory(OperationKind.GET, "NOT_FOUND", false), 1L),
        interval.failures());
  }

  @Test
  void anIntervalContainsOnlyResultsSinceThePreviousOne() {
    complete(OperationKind.PUT, "done", null);
    complete(OperationKind.PUT, null, new IllegalStateException("REFUSED"));
    recorder.notSent(4);
    var first = recorder.interval();
    clock.advance(7);
    complete(OperationKind.PUT, "done", null);
    var second = recorder.interval();
    assertEquals(1, first.operations());
    assertEquals(1, first.errors());
    assertEquals(4, first.notSent());
    assertEquals(1, second.operations());
    assertEquals(0, second.errors());
    assertEquals(0, second.notSent());
    assertEquals(TimeUnit.MILLISECONDS.toNanos(7), second.nanos());
  }

  @Test
  void clampsLatenciesToTheRecordableRange() {
    var startNanos = clock.nanos();
    assertTrue(recorder.recordCompletion(OperationKind.PUT, startNanos + 5, target, "done", null));
    clock.advance(TimeUnit.DAYS.toMillis(30));
    assertTrue(recorder.recordCompletion(OperationKind.PUT, startNanos, target, "done", null));
    var latencies = recorder.interval().latencies().put();
    assertEquals(0, latencies.getMinValue());
    assertEquals(1.0, latencies.getMaxValue() / (double) TimeUnit.DAYS.toNanos(1), 0.001);
  }
}
