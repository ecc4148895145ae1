package io.quorate.chaos.workload;

import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.checker.LostWriteChecker;
import io.quorate.checker.SessionGuaranteeChecker;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DeleteOptions;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.SessionExpiredException;
import io.quorate.client.Transaction;
import io.quorate.client.WriteConcern;
import io.quorate.client.internal.Results;
import io.quorate.history.OperationKind;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Recorder;
import io.quorate.history.Version;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the cluster reports the outcomes of writes correctly. Workers send every kind of
 * write, with and without preconditions and at every write concern. The timeouts are short enough
 * to produce every possible outcome.
 *
 * <p>After each write, a second client calls {@code resolve} to ask the cluster whether the write
 * was applied. The answer must match the outcome that the writer received. If the writer's outcome
 * was unknown, the answer is recorded instead, so that the checkers compare it with the keys'
 * values. Between writes, the same session reads from any node at every consistency level.
 */
public final class WriteOutcomeWorkload implements Workload {
  private static final int KEYS = 3;
  private static final int OPERATIONS_PER_GENERATION = 300;
  private static final int MIN_TIMEOUT_MS = 20;
  private static final int MAX_TIMEOUT_MS = 1_000;
  private static final long UNCONDITIONAL = -1;

  private static final List<ReadPreference> PREFERENCES = List.of(ReadPreference.values());

  private static final List<WriteConcern> CONCERNS =
      Stream.of(
              "local",
              "majority",
              "majority:applied",
              "2",
              "2:applied",
              "3",
              "3:applied",
              "all",
              "all:applied")
          .map(WriteConcern::parse)
          .toList();

  private final AtomicInteger operations = new AtomicInteger();

  @Override
  public String name() {
    return "outcomes";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(
        new LinearizabilityChecker(InitialState.ABSENT),
        new LostWriteChecker(),
        new SessionGuaranteeChecker());
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    return new User(context, number);
  }

  @Override
  public void finish(WorkloadContext context) {
    var keys = (operations.get() / OPERATIONS_PER_GENERATION + 1) * KEYS;
    context.readOnAllNodes(
        IntStream.range(0, keys).mapToObj(key -> Bytes.utf8(key(context, key))).toList());
  }

  private static String key(WorkloadContext context, int number) {
    return context.key(Integer.toString(number));
  }

  private final class User implements Worker {
    private final WorkloadContext context;
    private final QuorateClient client;

    /**
     * A second client, which asks the cluster for the outcomes of writes. The writing client cannot
     * do this, because it cannot query a result again after it has received and acknowledged that
     * result.
     */
    private final QuorateClient resolver;

    private final Recorder recorder;
    private final SplittableRandom random;
    private final int number;
    private final Map<String, Long> knownVersions = new HashMap<>();

    /**
     * The consistency token (a log position) that covers everything this worker has written or
     * read, or null until a read has returned such a token.
     */
    private @Nullable ConsistencyToken token;

    private int written;

    User(WorkloadContext context, int number) {
      this.context = context;
      this.client = context.client();
      this.resolver = context.client();
      this.recorder = context.recorder("user-" + number);
      this.random = context.random(number);
      this.number = number;
    }

    @Override
    public void step() {
      var key =
          key(
              context,
              operations.getAndIncrement() / OPERATIONS_PER_GENERATION * KEYS
                  + random.nextInt(KEYS));
      if (random.nextBoolean()) {
        read(key);
      } else {
        write(key);
      }
    }

    private void read(String key) {
      var level = level();
      var preference = PREFERENCES.get(random.nextInt(PREFERENCES.size()));
      var read = recorder.invoke(OperationKind.READ, key, null);
      try {
        var found = client.kv().withConsistency(level).withReadPreference(preference).get(key);
        // The read carries this worker's own consistency token, so it must satisfy
        // read-your-writes and monotonic reads.
        var guarantee =
            level instanceof Consistency.AtLeast ? "session" : level.toString().split(":", 2)[0];
        read.ok(
            found.valueString().orElse(null),
            OutcomeRecorder.read(found.kv(), found.header(), guarantee));
        knownVersions.put(key, found.kv().map(kv -> kv.version()).orElse(0L));
        var readToken = found.header().token();
        if (token != null) {
          token = token.max(readToken);
        } else if (level.equals(Consistency.LINEARIZABLE)) {
          token = readToken;
        }
      } catch (QuorateException e) {
        read.fail();
        throw e;
      }
    }

    private Consistency level() {
      return switch (random.nextInt(6)) {
        case 0 -> Consistency.LEASE;
        case 1 -> Consistency.SESSION;
        case 2 -> Consistency.EVENTUAL;
        case 3 -> Consistency.bounded(Duration.ofMillis(1 + random.nextInt(MAX_TIMEOUT_MS)));
        case 4 -> token == null ? Consistency.LINEARIZABLE : Consistency.atLeast(token);
        default -> Consistency.LINEARIZABLE;
      };
    }

    private void write(String key) {
      token = null;
      var value = random.nextInt(4) == 0 ? null : number + "-" + written++;
      var expected = random.nextBoolean() ? UNCONDITIONAL : knownVersions.getOrDefault(key, 0L);
      if (value == null && expected == 0) {
        expected = UNCONDITIONAL;
      }
      var kv =
          client
              .kv()
              .withWriteConcern(CONCERNS.get(random.nextInt(CONCERNS.size())))
              .withTimeout(Duration.ofMillis(random.nextInt(MIN_TIMEOUT_MS, MAX_TIMEOUT_MS)));
      var write = invoke(key, value, expected);
      try {
        var done =
            random.nextBoolean()
                ? transact(kv, key, value, expected)
                : send(kv, key, value, expected);
        var reported = WriteOutcome.of(done.result());
        reported.complete(write);
        compare(reported, done.operation());
      } catch (QuorateException e) {
        failed(write, e);
        throw e;
      }
    }

    private RecordedOperation invoke(String key, @Nullable String value, long expected) {
      if (expected == 0) {
        return recorder.invoke(OperationKind.CAS, key, Arrays.asList(null, value));
      }
      return recorder.invoke(
          value == null ? OperationKind.DELETE : OperationKind.WRITE,
          key,
          value,
          expected == UNCONDITIONAL ? null : new Version(0, expected));
    }

    private Completed send(Kv kv, String key, @Nullable String value, long expected) {
      if (value == null) {
        var options = DeleteOptions.defaults();
        var delete =
            kv.delete(key, expected == UNCONDITIONAL ? options : options.ifVersion(expected));
        return new Completed(
            new Results.Delete(delete.deleted(), delete.previous()), delete.write().operationId());
      }
      var options = PutOptions.defaults();
      var put =
          kv.put(key, value, expected == UNCONDITIONAL ? options : options.ifVersion(expected));
      return new Completed(
          new Results.Put(put.version(), put.createRevision(), put.previous()),
          put.write().operationId());
    }

    private Completed transact(Kv kv, String key, @Nullable String value, long expected) {
      var condition =
          expected == UNCONDITIONAL
              ? Transaction.when()
              : Transaction.when(Compare.version(key).equalTo(expected));
      var done =
          kv.transaction(
              condition
                  .then(value == null ? Op.delete(key) : Op.put(key, value))
                  .otherwise(Op.get(key)));
      return new Completed(
          new Results.Transaction(done.succeeded(), done.results()), done.write().operationId());
    }

    private void failed(RecordedOperation write, QuorateException failure) {
      var reported = WriteOutcome.of(failure);
      var operation = failure.operationId();
      if (reported.outcome() != Outcome.UNKNOWN || operation.isEmpty()) {
        reported.complete(write);
        operation.ifPresent(sent -> compare(reported, sent));
        return;
      }
      var resolved = resolve(resolver, operation.get());
      // Ask for the write's outcome again, this time through the client that sent the write. The
      // answer must be the same, because a reported outcome is final. The call also lets that
      // client stop tracking the write.
      resolved.ifPresent(first -> compare(first, operation.get(), client));
      resolved.orElse(reported).complete(write);
    }

    private void compare(WriteOutcome reported, OperationId operation) {
      compare(reported, operation, resolver);
    }

    private void compare(
        WriteOutcome reported, OperationId operation, QuorateClient resolvingClient) {
      var resolved = resolve(resolvingClient, operation);
      if (resolved.filter(reported::contradicts).isPresent()) {
        throw new AssertionError(
            "operation %s returned %s to its caller, but a later query for its outcome returned %s"
                .formatted(operation, reported, resolved.get()));
      }
    }

    /**
     * Asks the cluster for the outcome of a write. Returns empty if the client session has expired,
     * in which case the outcome stays unknown.
     */
    private Optional<WriteOutcome> resolve(QuorateClient resolvingClient, OperationId operation) {
      return context.retry(
          operation + " is resolved",
          () -> {
            try {
              return Optional.of(WriteOutcome.of(resolvingClient.resolve(operation)));
            } catch (SessionExpiredException e) {
              return Optional.empty();
            }
          });
    }
  }

  private record Completed(OpResult result, OperationId operation) {}
}
