package io.quorate.client.internal;

import static io.quorate.client.internal.ProtoDecoder.bytes;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.ClientSettings;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.Consistency;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.DeleteResult;
import io.quorate.client.GetResult;
import io.quorate.client.KeyValue;
import io.quorate.client.MultiGetResult;
import io.quorate.client.OpResult;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.QuorateException;
import io.quorate.client.ResponseHeader;
import io.quorate.client.TransactionResult;
import io.quorate.client.WriteInfo;
import io.quorate.history.BytesEncoder;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Recorder;
import io.quorate.history.RecorderOptions;
import io.quorate.history.Version;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Transaction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link KvCalls} that writes each operation to a Jepsen-style history for consistency checking:
 * its invocation before the request is sent, and its outcome when it completes. Each key is modeled
 * as a register.
 *
 * <ul>
 *   <li>A put is a {@code write}. A put-if-absent is a {@code cas} from null. A put or delete with
 *       a version precondition records the expected version and, if it is rejected, the actual
 *       version.
 *   <li>A put with a lease or a time to live is followed by a delete of unknown outcome, because
 *       the key may expire at any time.
 *   <li>A transaction is recorded as the per-key operations of the branch that ran. Until that
 *       branch is known, any branch may have run. Range reads are omitted, like scans.
 *   <li>An operation that was not applied is recorded as {@code fail}, as is every failed read. An
 *       unknown outcome, a put acknowledged before commit, and an internal error are recorded as
 *       {@code info} (indeterminate). A write that did not meet its write concern is {@code ok},
 *       because it remains applied.
 * </ul>
 */
final class RecordedKvCalls extends KvCalls implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RecordedKvCalls.class);

  private final Path file;
  private final Recorder recorder;

  RecordedKvCalls(ClientContext context, Recorder recorder, Path file) {
    super(context);
    this.recorder = recorder;
    this.file = file;
  }

  static Recorder openHistory(HistorySettings recording, ClientSettings settings) {
    var options =
        new RecorderOptions(recording.sampleRatio(), recording.hashValues(), recording.capacity());
    var session = settings.clientName() + "-" + UUID.randomUUID().toString().substring(0, 8);
    try {
      return Recorder.open(recording.file(), session, options);
    } catch (IOException failed) {
      throw new UncheckedIOException("cannot open the history file " + recording.file(), failed);
    }
  }

  @Override
  CompletableFuture<PutResult> put(
      CallOptions callOptions, Bytes key, Bytes value, PutOptions options, CallScope scope) {
    var text = value(value);
    var message = (Put) options.content;
    var put =
        message.getPrecondition().getAbsent()
            ? invoke(OperationKind.CAS, key, Arrays.asList(null, text))
            : invoke(OperationKind.WRITE, key, text, expected(message.getPrecondition()));
    var leased = expires(message) ? leaseExpiry(key) : null;
    return super.put(callOptions, key, value, options, scope)
        .whenComplete((result, failure) -> {
          if (result == null) {
            failed(put, failure, scope.attempts());
          } else if (result.tentative()) {
            put.info(written(null, result.write()).withAttempts(scope.attempts()));
          } else {
            var version = version(result.createRevision(), result.version());
            put.ok(written(version, result.write()).withAttempts(scope.attempts()));
          }
          recordFailOrInfo(leased, failure);
        });
  }

  @Override
  CompletableFuture<DeleteResult> delete(
      CallOptions callOptions, Bytes key, DeleteOptions options, CallScope scope) {
    var expected = expected(((Delete) options.content).getPrecondition());
    var delete = invoke(OperationKind.DELETE, key, null, expected);
    return super.delete(callOptions, key, options, scope)
        .whenComplete((result, failure) -> {
          if (result == null) {
            failed(delete, failure, scope.attempts());
          } else {
            delete.ok(written(null, result.write()).withAttempts(scope.attempts()));
          }
        });
  }

  @Override
  CompletableFuture<DeleteRangeResult> deleteRange(
      CallOptions callOptions, Bytes start, Bytes end, CallScope scope) {
    var delete = range(start, end);
    return super.deleteRange(callOptions, start, end, scope)
        .whenComplete((result, failure) -> {
          if (result == null) {
            failed(delete, failure, 1);
          } else {
            delete.ok(written(null, result.write()));
          }
        });
  }

  @Override
  CompletableFuture<GetResult> get(CallOptions callOptions, Bytes key, CallScope scope) {
    var read = invoke(OperationKind.READ, key, null);
    return super.get(callOptions, key, scope)
        .whenComplete((result, failure) -> {
          if (result == null) {
            read.fail(OperationCompletion.NONE.withAttempts(scope.attempts()));
          } else {
            read(read, result.kv(), result.header(), callOptions.consistency(), scope.attempts());
          }
        });
  }

  @Override
  CompletableFuture<MultiGetResult> multiGet(
      CallOptions callOptions, List<Bytes> keys, CallScope scope) {
    var reads = keys.stream().map(key -> invoke(OperationKind.READ, key, null)).toList();
    return super.multiGet(callOptions, keys, scope)
        .whenComplete((result, failure) -> {
          for (var i = 0; i < reads.size(); i++) {
            if (result == null) {
              reads.get(i).fail();
            } else {
              read(
                  reads.get(i), result.kvs().get(i), result.header(), callOptions.consistency(), 1);
            }
          }
        });
  }

  @Override
  CompletableFuture<TransactionResult> transaction(
      CallOptions callOptions, io.quorate.client.Transaction request, CallScope scope) {
    var transaction = ProtoEncoder.transaction(request);
    var steps = leaves(transaction).map(this::step).toList();
    return super.transaction(callOptions, request, scope)
        .whenComplete((response, failure) -> {
          var result = response == null ? resultOfUnmetConcern(failure) : response;
          if (result == null) {
            steps.forEach(step -> step.failed(failure));
          } else {
            complete(transaction, steps, result);
          }
        });
  }

  /** Returns the operations of all branches, with nested transactions replaced by their own. */
  private static Stream<Operation> leaves(Transaction transaction) {
    return Stream.concat(leaves(transaction.getThenList()), leaves(transaction.getOtherwiseList()));
  }

  private static Stream<Operation> leaves(List<Operation> branch) {
    return branch.stream()
        .flatMap(op -> op.hasTransaction() ? leaves(op.getTransaction()) : Stream.of(op));
  }

  /** Returns the results of the operations that ran, by their position among the leaves. */
  private static SortedMap<Integer, OpResult> leafResults(
      Transaction transaction, boolean succeeded, List<OpResult> results, int firstPosition) {
    var found = new TreeMap<Integer, OpResult>();
    var position =
        firstPosition + (succeeded ? 0 : (int) leaves(transaction.getThenList()).count());
    var remaining = results.iterator();
    for (var op : succeeded ? transaction.getThenList() : transaction.getOtherwiseList()) {
      var result = remaining.next();
      if (op.hasTransaction() && result instanceof OpResult.Transaction inner) {
        found.putAll(
            leafResults(op.getTransaction(), inner.succeeded(), inner.results(), position));
        position += (int) leaves(op.getTransaction()).count();
      } else {
        found.put(position++, result);
      }
    }
    return found;
  }

  private void complete(Transaction transaction, List<Step> steps, TransactionResult outcome) {
    var operations = leaves(transaction).toList();
    var results = leafResults(transaction, outcome.succeeded(), outcome.results(), 0);
    // A key that the transaction creates twice repeats its create revision and versions, so only
    // the steps after its last creation record them.
    var lastCreation = new HashMap<ByteString, Integer>();
    for (var i = 0; i < steps.size(); i++) {
      if (!results.containsKey(i)) {
        steps.get(i).notTaken();
      } else if (operations.get(i).hasPut()
          && results.get(i) instanceof OpResult.Put done
          && done.version() == 1) {
        lastCreation.put(operations.get(i).getPut().getKey(), i);
      }
    }
    results.forEach((i, result) -> {
      var operation = operations.get(i);
      var key = operation.hasPut() ? operation.getPut().getKey() : operation.getGet().getKey();
      done(steps.get(i), result, outcome.write(), i >= lastCreation.getOrDefault(key, 0));
    });
  }

  /**
   * Extracts the transaction's result from a failure that only reports an unmet write concern, in
   * which case the transaction was still applied. Returns null for any other failure.
   */
  private static @Nullable TransactionResult resultOfUnmetConcern(@Nullable Throwable failure) {
    return failure != null
            && ClientContext.unwrap(failure) instanceof ConcernNotMetException unmet
            && unmet.result().orElse(null) instanceof OpResult.Transaction done
        ? new Results.TransactionResult(
            done.succeeded(), done.results(), unmet.write().orElseThrow())
        : null;
  }

  /**
   * The history entries for one operation of a transaction. A put with a lease has a second entry,
   * a delete that models the expiry of the lease.
   */
  private record Step(
      @Nullable RecordedOperation recorded, @Nullable RecordedOperation leaseExpiry) {
    void notTaken() {
      if (recorded != null) {
        recorded.fail();
      }
      if (leaseExpiry != null) {
        leaseExpiry.fail();
      }
    }

    void failed(@Nullable Throwable failure) {
      // Never record the operation as successful, because it is unknown which branch of the
      // transaction ran.
      recordFailOrInfo(recorded, failure);
      recordFailOrInfo(leaseExpiry, failure);
    }
  }

  private Step step(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> {
        var put = operation.getPut();
        var key = bytes(put.getKey());
        var leased = expires(put) ? leaseExpiry(key) : null;
        yield new Step(invoke(OperationKind.WRITE, key, value(bytes(put.getValue()))), leased);
      }
      case DELETE ->
          new Step(invoke(OperationKind.DELETE, bytes(operation.getDelete().getKey()), null), null);
      case DELETE_RANGE -> {
        var range = operation.getDeleteRange();
        yield new Step(range(bytes(range.getStart()), bytes(range.getEnd())), null);
      }
      case GET ->
          new Step(invoke(OperationKind.READ, bytes(operation.getGet().getKey()), null), null);
      case GET_RANGE, PUT_DOCUMENTS, UPDATE_DOCUMENTS, DELETE_DOCUMENTS -> new Step(null, null);
      default -> throw new AssertionError("cannot record " + operation.getKindCase());
    };
  }

  private static boolean expires(Put put) {
    return put.getLeaseId() != 0 || put.hasTtlMs();
  }

  private void done(Step step, OpResult result, WriteInfo write, boolean withVersion) {
    var recorded = step.recorded();
    if (recorded == null) {
      return;
    }
    if (result instanceof OpResult.Get got) {
      var version = got.kv().map(RecordedKvCalls::version).orElse(null);
      recorded.ok(value(got.kv()), written(withVersion ? version : null, write));
    } else if (result instanceof OpResult.Put put) {
      recorded.ok(
          written(withVersion ? version(put.createRevision(), put.version()) : null, write));
    } else if (result instanceof OpResult.DeleteRange range && range.more()) {
      // The range was only partly deleted, so record an unknown outcome for its keys.
      recorded.info();
    } else {
      recorded.ok(written(null, write));
    }
    recordFailOrInfo(step.leaseExpiry(), null);
  }

  private RecordedOperation invoke(String f, Bytes key, @Nullable Object value) {
    return invoke(f, key, value, null);
  }

  private RecordedOperation invoke(
      String f, Bytes key, @Nullable Object value, @Nullable Version expected) {
    return recorder.invoke(f, text(key), value, expected);
  }

  private RecordedOperation range(Bytes start, Bytes end) {
    return recorder.invoke(OperationKind.DELETE_RANGE, null, List.of(text(start), text(end)));
  }

  /**
   * Adds a delete of the key to the recorded history. The delete models the expiry of the key's
   * lease, which may happen at any time.
   */
  private RecordedOperation leaseExpiry(Bytes key) {
    return invoke(OperationKind.DELETE, key, null);
  }

  private static void recordFailOrInfo(
      @Nullable RecordedOperation write, @Nullable Throwable failure) {
    if (write == null) {
      return;
    }
    if (isNotApplied(failure)) {
      write.fail();
    } else {
      write.info();
    }
  }

  private static void failed(RecordedOperation write, @Nullable Throwable failure, long attempts) {
    var completion = unsuccessful(failure).withAttempts(attempts);
    if (failure != null && ClientContext.unwrap(failure) instanceof ConcernNotMetException) {
      write.ok(completion);
    } else if (isNotApplied(failure)) {
      write.fail(completion);
    } else {
      write.info(completion);
    }
  }

  private static OperationCompletion unsuccessful(@Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause instanceof PreconditionFailedException rejected) {
      return OperationCompletion.rejected(new Version(0, rejected.currentVersion()));
    }
    if (cause instanceof ConcernNotMetException unmet && unmet.write().isPresent()) {
      var version =
          unmet.result().orElse(null) instanceof OpResult.Put put
              ? version(put.createRevision(), put.version())
              : null;
      return written(version, unmet.write().get());
    }
    return OperationCompletion.NONE;
  }

  private static boolean isNotApplied(@Nullable Throwable failure) {
    return failure != null
        && ClientContext.unwrap(failure) instanceof QuorateException exception
        && exception.outcome() == Outcome.NOT_APPLIED;
  }

  private void read(
      RecordedOperation read,
      Optional<KeyValue> found,
      ResponseHeader header,
      Consistency consistency,
      long attempts) {
    var name = consistency.toString().split(":", 2)[0].toLowerCase(Locale.ROOT);
    var staleness = header.staleness().map(Duration::toMillis).orElse(null);
    var version = found.map(RecordedKvCalls::version).orElse(null);
    var completion = new OperationCompletion(version, header.node(), null, name, staleness);
    read.ok(value(found), completion.withAttempts(attempts));
  }

  private @Nullable String value(Optional<KeyValue> found) {
    return found.map(kv -> value(kv.value())).orElse(null);
  }

  private String value(Bytes value) {
    return recorder.value(value.toByteArray());
  }

  private static String text(Bytes key) {
    return BytesEncoder.of(key.toByteArray());
  }

  /** Returns the version that the precondition requires, or null if it requires none. */
  private static @Nullable Version expected(Precondition precondition) {
    return precondition.getVersion() == 0 && precondition.getCreateRevision() == 0
        ? null
        : new Version(precondition.getCreateRevision(), precondition.getVersion());
  }

  private static Version version(KeyValue kv) {
    return new Version(kv.createRevision(), kv.version());
  }

  /** Returns the version from a response, or null if the response has none. */
  private static @Nullable Version version(long createRevision, long version) {
    return version == 0 ? null : new Version(createRevision, version);
  }

  private static OperationCompletion written(@Nullable Version version, WriteInfo write) {
    return new OperationCompletion(
        version, write.node(), write.operationId().toString(), null, null);
  }

  /** Flushes and closes the history file, and logs a warning if the history is incomplete. */
  @Override
  public void close() {
    try {
      recorder.close();
    } catch (IOException failed) {
      LOG.warn("failed to write history file {}; the history is incomplete", file, failed);
    }
    var statistics = recorder.statistics();
    if (statistics.dropped() > 0) {
      LOG.warn(
          "history file {} is missing {} dropped operations; the affected keys are marked in the"
              + " file and cannot be checked",
          file,
          statistics.dropped());
    }
  }
}
