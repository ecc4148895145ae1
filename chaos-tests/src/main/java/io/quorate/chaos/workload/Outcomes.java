package io.quorate.chaos.workload;

import io.quorate.checker.AcknowledgedWrites;
import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizableRegisters;
import io.quorate.checker.SessionGuarantees;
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
 * Writes of every kind, with and without preconditions, at every concern, with so little time that
 * they end in every way there is. What the caller was told must be what {@code resolve} says, asked
 * by another client; and what was unknown is recorded as resolved, so that the checkers hold it
 * against the keys. Between them reads at every level, from any node, in the writer's session.
 */
public final class Outcomes implements Workload {
  private static final int KEYS = 3;
  private static final int OPERATIONS = 300;
  private static final int SHORTEST_MS = 20;
  private static final int LONGEST_MS = 1_000;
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
        new LinearizableRegisters(InitialState.ABSENT),
        new AcknowledgedWrites(),
        new SessionGuarantees());
  }

  @Override
  public Worker worker(WorkloadContext stage, int number) {
    return new User(stage, number);
  }

  @Override
  public void finish(WorkloadContext stage) {
    var keys = (operations.get() / OPERATIONS + 1) * KEYS;
    stage.readEverywhere(
        IntStream.range(0, keys).mapToObj(key -> Bytes.utf8(key(stage, key))).toList());
  }

  private static String key(WorkloadContext stage, int number) {
    return stage.key(Integer.toString(number));
  }

  private final class User implements Worker {
    private final WorkloadContext stage;
    private final QuorateClient client;

    /** A client settles what it was told: only another one can still ask for that. */
    private final QuorateClient judge;

    private final Recorder recorder;
    private final SplittableRandom random;
    private final int number;
    private final Map<String, Long> seen = new HashMap<>();

    /** Covers all that this session wrote and read; null = no read has shown it yet. */
    private @Nullable ConsistencyToken token;

    private int written;

    User(WorkloadContext stage, int number) {
      this.stage = stage;
      this.client = stage.client();
      this.judge = stage.client();
      this.recorder = stage.recorder("user-" + number);
      this.random = stage.random(number);
      this.number = number;
    }

    @Override
    public void step() {
      var key = key(stage, operations.getAndIncrement() / OPERATIONS * KEYS + random.nextInt(KEYS));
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
        // The token is the session's: so is the promise.
        var promise =
            level instanceof Consistency.AtLeast ? "session" : level.toString().split(":", 2)[0];
        read.ok(
            found.valueString().orElse(null), Recording.read(found.kv(), found.header(), promise));
        seen.put(key, found.kv().map(kv -> kv.version()).orElse(0L));
        var shown = found.header().token();
        if (token != null) {
          token = token.max(shown);
        } else if (level.equals(Consistency.LINEARIZABLE)) {
          token = shown;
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
        case 3 -> Consistency.bounded(Duration.ofMillis(1 + random.nextInt(LONGEST_MS)));
        case 4 -> token == null ? Consistency.LINEARIZABLE : Consistency.atLeast(token);
        default -> Consistency.LINEARIZABLE;
      };
    }

    private void write(String key) {
      token = null;
      var value = random.nextInt(4) == 0 ? null : number + "-" + written++;
      var expected = random.nextBoolean() ? UNCONDITIONAL : seen.getOrDefault(key, 0L);
      if (value == null && expected == 0) {
        expected = UNCONDITIONAL;
      }
      var kv =
          client
              .kv()
              .withWriteConcern(CONCERNS.get(random.nextInt(CONCERNS.size())))
              .withTimeout(Duration.ofMillis(random.nextInt(SHORTEST_MS, LONGEST_MS)));
      var write = invoke(key, value, expected);
      try {
        var done =
            random.nextBoolean()
                ? transact(kv, key, value, expected)
                : send(kv, key, value, expected);
        var told = WriteOutcome.of(done.result());
        told.complete(write);
        compare(told, done.operation());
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

    private Done send(Kv kv, String key, @Nullable String value, long expected) {
      if (value == null) {
        var options = DeleteOptions.defaults();
        var delete =
            kv.delete(key, expected == UNCONDITIONAL ? options : options.ifVersion(expected));
        return new Done(
            new OpResult.Delete(delete.deleted(), delete.previous()), delete.write().operationId());
      }
      var options = PutOptions.defaults();
      var put =
          kv.put(key, value, expected == UNCONDITIONAL ? options : options.ifVersion(expected));
      return new Done(
          new OpResult.Put(put.version(), put.createIndex(), put.previous()),
          put.write().operationId());
    }

    private Done transact(Kv kv, String key, @Nullable String value, long expected) {
      var condition =
          expected == UNCONDITIONAL
              ? Transaction.when()
              : Transaction.when(Compare.version(key).equalTo(expected));
      var done =
          kv.transaction(
              condition
                  .then(value == null ? Op.delete(key) : Op.put(key, value))
                  .otherwise(Op.get(key)));
      return new Done(
          new OpResult.Transaction(done.succeeded(), done.results()), done.write().operationId());
    }

    private void failed(RecordedOperation write, QuorateException failure) {
      var told = WriteOutcome.of(failure);
      var operation = failure.operationId();
      if (told.outcome() != Outcome.UNKNOWN || operation.isEmpty()) {
        told.complete(write);
        operation.ifPresent(sent -> compare(told, sent));
        return;
      }
      var resolved = resolve(judge, operation.get());
      // Final: the second answer is the first. It also lets the session forget the operation.
      resolved.ifPresent(first -> compare(first, operation.get(), client));
      resolved.orElse(told).complete(write);
    }

    private void compare(WriteOutcome told, OperationId operation) {
      compare(told, operation, judge);
    }

    private void compare(WriteOutcome told, OperationId operation, QuorateClient by) {
      var resolved = resolve(by, operation);
      if (resolved.filter(told::contradicts).isPresent()) {
        throw new AssertionError(
            "the caller of %s was told %s, but resolve says %s"
                .formatted(operation, told, resolved.get()));
      }
    }

    /** Empty when the session has expired: then nobody knows. */
    private Optional<WriteOutcome> resolve(QuorateClient by, OperationId operation) {
      return stage.insist(
          operation + " is resolved",
          () -> {
            try {
              return Optional.of(WriteOutcome.of(by.resolve(operation)));
            } catch (SessionExpiredException gone) {
              return Optional.empty();
            }
          });
    }
  }

  private record Done(OpResult result, OperationId operation) {}
}
