package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentPage;
import io.quorate.client.KeyValue;
import io.quorate.client.MultiGetResult;
import io.quorate.client.Op;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.client.WriteInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends a long list as a sequence of requests. Each batch is limited in item count and in bytes.
 * The server also limits the work per request, which depends on stored data and cannot be
 * predicted, so a batch that the server rejects as too large is halved and sent again. Each
 * instance is used once.
 *
 * @param <T> an item of the list
 * @param <R> the result of one request
 */
final class BatchSplitter<T, R> {
  private static final int MAX_ITEMS = 1000;
  private static final int MAX_TRANSACTION_OPERATIONS = 512;
  private static final long MAX_BYTES = 1 << 20;

  private final List<T> items;
  private final int maxItems;
  private final ToLongFunction<T> size;
  private final boolean writes;
  private final List<R> results = new ArrayList<>();
  private int limit;
  private int done;

  /** The latest asynchronous request. Guarded by this, as is {@link #isCanceled}. */
  private @Nullable CompletableFuture<R> current;

  private boolean isCanceled;

  private BatchSplitter(List<T> items, int maxItems, ToLongFunction<T> size, boolean writes) {
    this.items = List.copyOf(items);
    this.maxItems = maxItems;
    this.size = size;
    this.writes = writes;
    this.limit = maxItems;
  }

  static BatchSplitter<Document, WriteDocumentsResult> upserts(List<Document> documents) {
    return new BatchSplitter<>(
        documents,
        MAX_ITEMS,
        document -> DocumentCodec.put("", List.of(document)).getSerializedSize(),
        true);
  }

  static BatchSplitter<String, DeleteDocumentsResult> deletes(List<String> ids) {
    return new BatchSplitter<>(ids, MAX_ITEMS, String::length, true);
  }

  static BatchSplitter<String, DocumentPage> gets(List<String> ids) {
    return new BatchSplitter<>(ids, MAX_ITEMS, String::length, false);
  }

  static BatchSplitter<Map.Entry<Bytes, Bytes>, TransactionResult> puts(Map<Bytes, Bytes> entries) {
    return new BatchSplitter<>(
        new ArrayList<>(entries.entrySet()),
        MAX_TRANSACTION_OPERATIONS,
        entry -> entry.getKey().size() + entry.getValue().size(),
        true);
  }

  static BatchSplitter<Bytes, MultiGetResult> keys(List<Bytes> keys) {
    return new BatchSplitter<>(keys, MAX_ITEMS, Bytes::size, false);
  }

  /** Sends all batches and returns their results. An empty list is sent as one empty batch. */
  List<R> send(Function<List<T>, R> request) {
    do {
      var batch = next();
      try {
        succeeded(batch, request.apply(batch));
      } catch (QuorateException failure) {
        shrinkOrThrow(batch, failure);
      }
    } while (done < items.size());
    return results;
  }

  /**
   * Like {@link #send}, without blocking. Canceling the returned future cancels the request in
   * progress, and no further batch is sent.
   */
  <V> CompletableFuture<V> sendAsync(
      Function<List<T>, CompletableFuture<R>> request, Function<List<R>, V> combine) {
    var future =
        new CompletableFuture<V>() {
          @Override
          public boolean cancel(boolean mayInterrupt) {
            stop();
            return super.cancel(mayInterrupt);
          }
        };
    var unused =
        sendRemaining(request)
            .thenApply(combine)
            .whenComplete((result, failure) -> {
              if (failure == null) {
                future.complete(result);
              } else {
                future.completeExceptionally(ClientContext.unwrap(failure));
              }
            });
    return future;
  }

  private void stop() {
    CompletableFuture<R> last;
    synchronized (this) {
      isCanceled = true;
      last = current;
    }
    // The application's dependent actions run inside cancel, and must not hold the lock.
    if (last != null) {
      last.cancel(false);
    }
  }

  private synchronized CompletableFuture<R> start(
      Function<List<T>, CompletableFuture<R>> request, List<T> batch) {
    current =
        isCanceled
            ? CompletableFuture.failedFuture(new CancellationException())
            : request.apply(batch);
    return current;
  }

  private CompletableFuture<List<R>> sendRemaining(
      Function<List<T>, CompletableFuture<R>> request) {
    var batch = next();
    return start(request, batch)
        .handle((result, failure) -> {
          if (failure == null) {
            succeeded(batch, result);
          } else if (ClientContext.unwrap(failure) instanceof QuorateException cause) {
            shrinkOrThrow(batch, cause);
          } else {
            throw new CompletionException(ClientContext.unwrap(failure));
          }
          return done < items.size();
        })
        .thenCompose(
            more -> more ? sendRemaining(request) : CompletableFuture.completedFuture(results));
  }

  private List<T> next() {
    var end = done;
    var bytes = 0L;
    while (end < items.size() && end - done < limit) {
      bytes += size.applyAsLong(items.get(end));
      if (end > done && bytes > MAX_BYTES) {
        break;
      }
      end++;
    }
    return items.subList(done, end);
  }

  private void succeeded(List<T> batch, R result) {
    results.add(result);
    done += batch.size();
    // Increase the batch size again after a success, because the expensive items that made it
    // shrink may be rare.
    limit = Math.min(maxItems, limit + limit / 8 + 1);
  }

  private void shrinkOrThrow(List<T> batch, QuorateException failure) {
    if (failure instanceof TooLargeException
        && failure.outcome() == Outcome.NOT_APPLIED
        && batch.size() > 1) {
      limit = batch.size() / 2;
      return;
    }
    var applied = failure instanceof ConcernNotMetException ? done + batch.size() : done;
    if (!writes || applied == 0 || applied == items.size()) {
      throw failure;
    }
    throw KvCalls.incomplete(
        "the first %d of %d items were applied; retry the call to apply the rest"
            .formatted(applied, items.size()),
        failure);
  }

  static WriteDocumentsResult written(List<WriteDocumentsResult> parts) {
    return new Results.WriteDocumentsResult(
        parts.stream().flatMap(part -> part.versions().stream()).toList(), last(parts).write());
  }

  static DeleteDocumentsResult deleted(List<DeleteDocumentsResult> parts) {
    return new Results.DeleteDocumentsResult(
        parts.stream().mapToLong(DeleteDocumentsResult::deleted).sum(), last(parts).write());
  }

  static DocumentPage page(List<DocumentPage> parts) {
    return new Results.DocumentPage(
        parts.stream().flatMap(part -> part.documents().stream()).toList(),
        Optional.empty(),
        Optional.empty(),
        last(parts).header());
  }

  static List<Optional<KeyValue>> values(List<MultiGetResult> parts) {
    return parts.stream().flatMap(part -> part.kvs().stream()).toList();
  }

  static Transaction transaction(List<Map.Entry<Bytes, Bytes>> entries) {
    var puts = entries.stream().map(entry -> Op.put(entry.getKey(), entry.getValue()));
    return Transaction.when().then(puts.toArray(Op[]::new));
  }

  static Optional<WriteInfo> lastWrite(List<TransactionResult> parts) {
    return Optional.of(last(parts).write());
  }

  private static <P> P last(List<P> parts) {
    return parts.get(parts.size() - 1);
  }
}
