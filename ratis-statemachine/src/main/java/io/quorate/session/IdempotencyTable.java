package io.quorate.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.RequestId;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.store.UnreadableRecordException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the operations that carry an {@link IdempotencyKey}, by recording their results for
 * one hour of cluster time. Each user has a separate set of keys.
 *
 * <p>When a quota is used up, new keys are rejected. Evicting old keys instead would let a retry be
 * applied twice. <b>The retention, the quotas and the size accounting are part of the entry
 * version.</b> Only used by the apply thread.
 */
public final class IdempotencyTable {
  /** How long a result is kept, in milliseconds. */
  public static final long RETENTION_MS = 3_600_000;

  /** Expiry times are rounded up to this interval, so that cleanup needs few log entries. */
  private static final long EXPIRY_INTERVAL_MS = 1000;

  /**
   * The limits on the size of the stored records.
   *
   * @param userBytes the size at which new keys of one user are rejected
   * @param totalBytes the size at which new keys of all users are rejected
   */
  public record Quota(long userBytes, long totalBytes) {
    public static final Quota DEFAULT = new Quota(1L << 30, 4L << 30);
  }

  private final Batch batch;
  private final Quota quota;

  /** Creates the table for one log entry. */
  public IdempotencyTable(Batch batch, Quota quota) {
    this.batch = batch;
    this.quota = quota;
  }

  /** Returns the earliest expiry time of a key, or {@code Long.MAX_VALUE} if there are no keys. */
  public static long nextExpiryMs(StateReader state) {
    return Totals.read(state).firstExpiryMs;
  }

  /**
   * Returns the recorded result if the operation is a retry, or a rejection if the key cannot be
   * used. Returns empty if the caller should apply the operation and then call {@link #record}.
   *
   * @param forLease whether the operation may exceed the quotas by an eighth, so that other writes
   *     cannot keep clients from acquiring locks
   */
  public Optional<AppliedCommand> precheck(String user, IdempotencyKey key, boolean forLease) {
    Bytes recordKey = Keyspace.idempotencyRecord(user, key.key());
    Stored stored = findUnexpired(recordKey);
    if (stored != null) {
      return Optional.of(answerRetry(key, stored));
    }
    long eighths = forLease ? 9 : 8;
    long own = userBytes(Keyspace.idempotencyUsage(recordKey));
    if (own >= quota.userBytes * eighths / 8) {
      return Optional.of(overQuota("this user's", quota.userBytes));
    }
    // Near the total, the users with the most keys are rejected first.
    if (Totals.read(batch).bytes + own / 4 >= quota.totalBytes * eighths / 8) {
      return Optional.of(overQuota("the cluster's", quota.totalBytes));
    }
    return Optional.empty();
  }

  /** Returns the record of a key, or removes it and returns null if it has expired. */
  private @Nullable Stored findUnexpired(Bytes recordKey) {
    Bytes bytes = read(recordKey);
    if (bytes == null) {
      return null;
    }
    Stored stored = Stored.decode(bytes);
    if (stored.expiresMs > batch.timeMs()) {
      return stored;
    }
    remove(recordKey, bytes);
    return null;
  }

  /** Returns whether a request's idempotency key has a record, which may have just expired. */
  public static boolean contains(StateReader state, RequestId id) {
    Bytes recordKey = Keyspace.idempotencyRecord(id.getUser(), id.getIdempotencyKey());
    return state.get(ColumnFamily.SESSION, recordKey) != null;
  }

  /** Returns what is recorded for a request, if the log entry at {@code index} recorded it. */
  public static Optional<RecordedRequest> recorded(StateReader state, RequestId id, long index) {
    Bytes recordKey = Keyspace.idempotencyRecord(id.getUser(), id.getIdempotencyKey());
    return Optional.ofNullable(state.get(ColumnFamily.SESSION, recordKey))
        .map(Stored::decode)
        .filter(stored -> stored.index == index)
        .map(stored ->
            RecordedRequest.newBuilder()
                .setId(id)
                .setRequestHash(ByteString.copyFrom(stored.requestHash.array()))
                .setResult(stored.result)
                .build());
  }

  private record Stored(long expiresMs, long index, Bytes requestHash, OperationResult result) {
    static Stored decode(Bytes bytes) {
      ByteBuffer record = ByteBuffer.wrap(bytes.array());
      long expiresMs = record.getLong();
      long index = record.getLong();
      byte[] hash = new byte[record.get()];
      record.get(hash);
      try {
        return new Stored(expiresMs, index, Bytes.wrap(hash), OperationResult.parseFrom(record));
      } catch (InvalidProtocolBufferException e) {
        throw new UnreadableRecordException(
            "cannot decode the result of an idempotency key: " + e.getMessage());
      }
    }
  }

  private AppliedCommand answerRetry(IdempotencyKey key, Stored stored) {
    if (!key.requestHash().equals(stored.requestHash)) {
      return rejected(
          ErrorCode.IDEMPOTENCY_KEY_REUSED,
          "idempotency key \"%s\" was already used for a different request; use a new key for each write"
              .formatted(key.key()));
    }
    return new AppliedCommand(stored.result, stored.index, true);
  }

  private AppliedCommand overQuota(String owner, long bytes) {
    return rejected(
        ErrorCode.OVERLOADED,
        owner
            + " idempotency keys and their results have reached the limit of "
            + bytes
            + " bytes; retry when older keys have expired, or write without a key");
  }

  private AppliedCommand rejected(ErrorCode reason, String message) {
    return new AppliedCommand(Results.rejected(reason, message), batch.index(), false);
  }

  /**
   * Stores the result of an operation. Rejections are stored too, because otherwise a delayed
   * attempt could succeed after the client has been told that the write failed.
   */
  public void record(String user, IdempotencyKey key, OperationResult result) {
    long expiresMs =
        Math.ceilDiv(batch.timeMs() + RETENTION_MS, EXPIRY_INTERVAL_MS) * EXPIRY_INTERVAL_MS;
    byte[] hash = key.requestHash().array();
    var record = ByteBuffer.allocate(17 + hash.length + result.getSerializedSize());
    record.putLong(expiresMs).putLong(batch.index());
    record.put((byte) hash.length).put(hash).put(result.toByteArray());
    Bytes recordKey = Keyspace.idempotencyRecord(user, key.key());
    Bytes stored = Bytes.wrap(record.array());
    batch.put(ColumnFamily.SESSION, recordKey, stored);
    batch.put(ColumnFamily.SESSION, Keyspace.idempotencyExpiry(expiresMs, recordKey), Bytes.EMPTY);
    account(recordKey, size(recordKey, stored), expiresMs);
  }

  /**
   * Stores the result of a rolled-back operation whose effect has been restored. The quotas do not
   * apply, because the operation must not be applied again.
   */
  public void recordIfAbsent(String user, IdempotencyKey key, OperationResult result) {
    if (findUnexpired(Keyspace.idempotencyRecord(user, key.key())) == null) {
      record(user, key, result);
    }
  }

  /**
   * Removes expired keys, oldest first, until the command's limit or the work budget is reached.
   */
  public OperationResult expire(Command.ExpireIdempotencyKeys command) {
    long firstExpiryMs = Long.MAX_VALUE;
    int remaining = command.limit();
    for (Bytes expiry : oldest(command.limit() + 1L)) {
      long expiresMs = Keyspace.firstNumber(expiry);
      if (expiresMs > batch.timeMs() || remaining-- <= 0 || batch.budget().isExhausted()) {
        firstExpiryMs = expiresMs;
        break;
      }
      Bytes recordKey = Keyspace.idempotencyRecord(expiry);
      remove(
          recordKey,
          Objects.requireNonNull(read(recordKey), "expiry index refers to a missing key"));
    }
    new Totals(Totals.read(batch).bytes, firstExpiryMs).write(batch);
    return Results.DONE;
  }

  /** Returns the first keys of the expiry index, up to and including one that has not expired. */
  private List<Bytes> oldest(long limit) {
    var keys = new ArrayList<Bytes>();
    batch.scan(
        ColumnFamily.SESSION,
        // Start at the known minimum, so that the scan skips the tombstones of removed keys.
        Keyspace.idempotencyExpiry(nextExpiryMs(batch), Bytes.EMPTY),
        Keyspace.IDEMPOTENCY_EXPIRIES.prefixEnd(),
        (key, _) ->
            keys.add(key) && keys.size() < limit && Keyspace.firstNumber(key) <= batch.timeMs());
    return keys;
  }

  private void remove(Bytes recordKey, Bytes stored) {
    long expiresMs = ByteBuffer.wrap(stored.array()).getLong();
    batch.delete(ColumnFamily.SESSION, recordKey);
    batch.delete(ColumnFamily.SESSION, Keyspace.idempotencyExpiry(expiresMs, recordKey));
    account(recordKey, -size(recordKey, stored), expiresMs);
  }

  /** Returns the size of a record together with its entry in the expiry index. */
  private static long size(Bytes recordKey, Bytes stored) {
    return 2L * recordKey.size() + 9 + stored.size();
  }

  private void account(Bytes recordKey, long addedBytes, long expiresMs) {
    Bytes usageKey = Keyspace.idempotencyUsage(recordKey);
    long used = userBytes(usageKey) + addedBytes;
    if (used == 0) {
      batch.delete(ColumnFamily.SESSION, usageKey);
    } else {
      batch.put(
          ColumnFamily.SESSION, usageKey, Bytes.wrap(ByteBuffer.allocate(8).putLong(used).array()));
    }
    Totals totals = Totals.read(batch);
    new Totals(totals.bytes + addedBytes, Math.min(totals.firstExpiryMs, expiresMs)).write(batch);
  }

  private long userBytes(Bytes usageKey) {
    Bytes stored = read(usageKey);
    return stored == null ? 0 : ByteBuffer.wrap(stored.array()).getLong();
  }

  /** Reads a record and counts the work, which the batch does not do for this column family. */
  private @Nullable Bytes read(Bytes key) {
    Bytes stored = batch.get(ColumnFamily.SESSION, key);
    batch.budget().read(key.size() + (stored == null ? 0 : stored.size()));
    return stored;
  }

  /**
   * The summary of the whole table.
   *
   * @param firstExpiryMs a lower bound on the expiry times of all keys
   */
  private record Totals(long bytes, long firstExpiryMs) {
    static Totals read(StateReader state) {
      Bytes stored = state.get(ColumnFamily.SESSION, Keyspace.IDEMPOTENCY_TOTALS_KEY);
      if (stored == null) {
        return new Totals(0, Long.MAX_VALUE);
      }
      ByteBuffer buffer = ByteBuffer.wrap(stored.array());
      return new Totals(buffer.getLong(), buffer.getLong());
    }

    void write(Batch batch) {
      if (bytes == 0) {
        batch.delete(ColumnFamily.SESSION, Keyspace.IDEMPOTENCY_TOTALS_KEY);
      } else {
        byte[] value = ByteBuffer.allocate(16).putLong(bytes).putLong(firstExpiryMs).array();
        batch.put(ColumnFamily.SESSION, Keyspace.IDEMPOTENCY_TOTALS_KEY, Bytes.wrap(value));
      }
    }
  }
}
