package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.OutcomeUnknownException;
import io.quorate.client.TooLargeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchSplitterTest {
  private static final List<String> IDS = IntStream.range(0, 2500).mapToObj(i -> "" + i).toList();

  private final List<String> applied = new ArrayList<>();

  private DeleteDocumentsResult apply(List<String> batch, int maxItems, String neverFits) {
    if (batch.size() > maxItems || batch.contains(neverFits)) {
      throw new TooLargeException(
          ErrorDetails.of(ErrorCode.TOO_LARGE, Outcome.NOT_APPLIED, "too large"));
    }
    applied.addAll(batch);
    return new Results.DeleteDocumentsResult(batch.size(), Optional.empty());
  }

  @Test
  void splitsByCount() {
    var parts = BatchSplitter.deletes(IDS).send(batch -> apply(batch, 1000, ""));
    assertEquals(
        List.of(1000L, 1000L, 500L), parts.stream().map(DeleteDocumentsResult::deleted).toList());
  }

  @Test
  void halvesRejectedBatchesAndKeepsTheOrder() {
    var result =
        BatchSplitter.deletes(IDS)
            .sendAsync(
                batch -> CompletableFuture.supplyAsync(() -> apply(batch, 70, "")),
                BatchSplitter::deleted)
            .join();
    assertEquals(IDS, applied);
    assertEquals(2500, result.deleted());
  }

  @Test
  void sendsNoFurtherBatchIfTheCanceledOneSucceeds() {
    var first =
        new CompletableFuture<DeleteDocumentsResult>() {
          @Override
          public boolean cancel(boolean mayInterrupt) {
            complete(new Results.DeleteDocumentsResult(1000, Optional.empty()));
            return false;
          }
        };
    var all =
        BatchSplitter.deletes(IDS)
            .sendAsync(
                batch -> {
                  applied.addAll(batch);
                  return first;
                },
                BatchSplitter::deleted);
    assertTrue(all.cancel(true));
    assertEquals(1000, applied.size());
  }

  @Test
  void aFailureAfterSomeBatchesIsNotReportedAsNotApplied() {
    var failure =
        assertThrows(
            OutcomeUnknownException.class,
            () -> BatchSplitter.deletes(IDS).send(batch -> apply(batch, 1000, "1234")));
    assertTrue(String.valueOf(failure.getMessage()).contains("first 1234 of 2500"));
    assertThrows(
        TooLargeException.class,
        () -> BatchSplitter.deletes(IDS).send(batch -> apply(batch, 1000, "0")));
  }
}
